package io.castellan.server.kafka.zk.data;

import io.castellan.server.json.JsonFactories;
import org.jspecify.annotations.Nullable;

/**
 * The znodes {@code /config/changes/config_change_<n>}, which notify all brokers to reload an
 * entity's config.
 */
public final class ConfigChangeNotificationZnode {
  public static final String PARENT = "/config/changes";

  /** The name prefix of the sequential znodes that announce a config change. */
  public static final String NAME_PREFIX = "config_change_";

  /** The path prefix of the sequential znodes that announce a config change. */
  public static final String PREFIX = PARENT + "/" + NAME_PREFIX;

  private ConfigChangeNotificationZnode() {}

  /**
   * Encodes a config change notification in format version 2.
   *
   * @param entityPath the changed entity, such as {@code topics/t} or {@code brokers/<default>}
   */
  public static byte[] encode(String entityPath) {
    return JsonFactories.writeObject(json -> {
      json.writeNumberField("version", 2);
      json.writeStringField("entity_path", entityPath);
    });
  }

  /**
   * Parses a config change notification in any of its format versions.
   *
   * @return the changed entity, such as {@code topics/t}, or null if the data cannot be parsed
   */
  public static @Nullable String decode(String path, byte @Nullable [] data) {
    Object value;
    try {
      value = ZnodeJsonObject.parseValue(path, data);
    } catch (MalformedKafkaZnodeException unreadable) {
      return null;
    }
    if (value instanceof String topic) {
      // In the Kafka 0.8 format, the notification is just the topic name as a JSON string.
      return "topics/" + topic;
    }
    if (!(value instanceof ZnodeJsonObject json)) {
      return null;
    }
    String entityPath = json.textOrNull("entity_path");
    if (entityPath != null) {
      return entityPath;
    }
    // The Kafka 0.9 format has separate fields for the entity type and name.
    String type = json.textOrNull("entity_type");
    String name = json.textOrNull("entity_name");
    return type == null || name == null ? null : type + "/" + name;
  }

  /**
   * Returns the sequence number in the name of a config change notification znode, or -1 if the
   * name has none.
   */
  public static long sequence(String name) {
    if (!name.startsWith(NAME_PREFIX)) {
      return -1;
    }
    try {
      return Long.parseLong(name.substring(NAME_PREFIX.length()));
    } catch (NumberFormatException e) {
      return -1;
    }
  }
}
