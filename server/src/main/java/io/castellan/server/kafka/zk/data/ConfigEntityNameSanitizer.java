package io.castellan.server.kafka.zk.data;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;

/**
 * URL-encodes user names and client IDs for use in znode paths, because they may contain any
 * character.
 */
public final class ConfigEntityNameSanitizer {
  private ConfigEntityNameSanitizer() {}

  /** URL-encodes a user name or client ID. {@code <default>} is left unchanged. */
  public static String sanitize(String name) {
    return name.equals(EntityConfigZnode.DEFAULT_ENTITY)
        ? name
        : URLEncoder.encode(name, StandardCharsets.UTF_8).replace("+", "%20").replace("*", "%2A");
  }

  /**
   * URL-decodes a user name or client ID. A name that is not validly encoded is returned unchanged.
   */
  public static String desanitize(String sanitized) {
    try {
      return URLDecoder.decode(sanitized, StandardCharsets.UTF_8);
    } catch (IllegalArgumentException e) {
      return sanitized;
    }
  }
}
