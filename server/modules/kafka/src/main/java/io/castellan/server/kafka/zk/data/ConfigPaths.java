package io.castellan.server.kafka.zk.data;

import io.castellan.server.config.dynamic.ConfigEntity;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Converts between config entities and their paths below {@code /config}, such as {@code
 * users/a%20b/clients/<default>}.
 */
public final class ConfigPaths {
  private static final String DEFAULT = "<default>";

  private ConfigPaths() {}

  public static String of(ConfigEntity entity) {
    String name = entity.name();
    return switch (entity.type()) {
      case TOPIC -> "topics/" + name;
      case BROKER -> "brokers/" + (name.isEmpty() ? DEFAULT : name);
      case GROUP -> "groups/" + sanitize(name);
      case CLIENT_METRICS -> "client-metrics/" + sanitize(name);
      case USER ->
          "users/"
              + quotaZnode(name)
              + (entity.client() == null ? "" : "/clients/" + quotaZnode(entity.client()));
      case CLIENT -> "clients/" + quotaZnode(name);
      case IP -> "ips/" + quotaZnode(name);
    };
  }

  /** Reverses {@link #of}, for a path whose parent is known to hold configs. */
  public static ConfigEntity parse(String path) {
    return Objects.requireNonNull(parseOrNull(path), path);
  }

  public static @Nullable ConfigEntity parseOrNull(String path) {
    String[] parts = path.split("/", -1);
    if (parts.length == 4 && parts[0].equals("users") && parts[2].equals("clients")) {
      return new ConfigEntity(ConfigEntity.Type.USER, quotaName(parts[1]), quotaName(parts[3]));
    }
    if (parts.length != 2 || parts[1].isEmpty()) {
      return null;
    }
    String name = parts[1];
    return switch (parts[0]) {
      case "topics" -> ConfigEntity.Type.TOPIC.named(name);
      case "brokers" -> ConfigEntity.Type.BROKER.named(name.equals(DEFAULT) ? "" : name);
      case "groups" -> ConfigEntity.Type.GROUP.named(desanitize(name));
      case "client-metrics" -> ConfigEntity.Type.CLIENT_METRICS.named(desanitize(name));
      case "users" -> ConfigEntity.Type.USER.named(quotaName(name));
      case "clients" -> ConfigEntity.Type.CLIENT.named(quotaName(name));
      case "ips" -> ConfigEntity.Type.IP.named(quotaName(name));
      default -> null;
    };
  }

  /**
   * As in Apache Kafka, a user with the literal name {@code <default>} is encoded like any other.
   */
  private static String quotaZnode(String name) {
    return name.equals(ConfigEntity.DEFAULT) ? DEFAULT : urlEncode(name);
  }

  /** Returns the user, client id or address that a znode's name stands for. */
  public static String quotaName(String znode) {
    return znode.equals(DEFAULT) ? ConfigEntity.DEFAULT : desanitize(znode);
  }

  /** URL-encodes a name such as a group ID. {@code <default>} is left unchanged. */
  public static String sanitize(String name) {
    return name.equals(DEFAULT) ? name : urlEncode(name);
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
