package io.castellan.server.kafka.metadata;

import io.castellan.server.config.dynamic.BrokerConfigLayers;
import io.castellan.server.kafka.quota.QuotaEntity;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;

/**
 * URL-encodes user names and client IDs for use in the paths of config entities, such as {@code
 * users/alice/clients/app}, because they may contain any character.
 */
public final class ConfigEntityNameSanitizer {
  private ConfigEntityNameSanitizer() {}

  /**
   * Returns the path element of a user, client ID or address. As in Apache Kafka, only {@link
   * QuotaEntity#DEFAULT} is stored as {@code <default>}. A user with that literal name is encoded
   * like any other.
   */
  public static String sanitizeQuotaEntity(String name) {
    return name.equals(QuotaEntity.DEFAULT) ? BrokerConfigLayers.DEFAULT_NAME : urlEncode(name);
  }

  /** Reverses {@link #sanitizeQuotaEntity}. */
  public static String desanitizeQuotaEntity(String sanitized) {
    return sanitized.equals(BrokerConfigLayers.DEFAULT_NAME)
        ? QuotaEntity.DEFAULT
        : desanitize(sanitized);
  }

  /** URL-encodes a name such as a group ID. {@code <default>} is left unchanged. */
  public static String sanitize(String name) {
    return name.equals(BrokerConfigLayers.DEFAULT_NAME) ? name : urlEncode(name);
  }

  private static String urlEncode(String name) {
    return URLEncoder.encode(name, StandardCharsets.UTF_8).replace("+", "%20").replace("*", "%2A");
  }

  /** URL-decodes a name. One that is not validly encoded is returned unchanged. */
  public static String desanitize(String sanitized) {
    try {
      return URLDecoder.decode(sanitized, StandardCharsets.UTF_8);
    } catch (IllegalArgumentException e) {
      return sanitized;
    }
  }
}
