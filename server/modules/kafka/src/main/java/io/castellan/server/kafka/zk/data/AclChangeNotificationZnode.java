package io.castellan.server.kafka.zk.data;

import io.castellan.server.json.JsonFactories;
import io.castellan.server.kafka.security.ResourcePattern;
import io.castellan.server.kafka.security.ResourceType;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The znodes {@code /kafka-acl-changes/acl_changes_<n>} and {@code
 * /kafka-acl-extended-changes/acl_changes_<n>}, which notify all brokers to reload the ACLs of a
 * resource.
 */
public final class AclChangeNotificationZnode {
  /** The parent znode of the ACL change notifications for literal resource patterns. */
  public static final String LITERAL_PARENT = "/kafka-acl-changes";

  /** The parent znode of the ACL change notifications for prefixed resource patterns. */
  public static final String EXTENDED_PARENT = "/kafka-acl-extended-changes";

  private static final String NAME_PREFIX = "acl_changes_";
  private static final String PREFIXED = "PREFIXED";

  private AclChangeNotificationZnode() {}

  /**
   * Returns the path prefix of the sequential znode that announces an ACL change for a resource
   * pattern.
   */
  public static String pathPrefix(ResourcePattern pattern) {
    return (pattern.prefixed() ? EXTENDED_PARENT : LITERAL_PARENT) + "/" + NAME_PREFIX;
  }

  public static byte[] encode(ResourcePattern pattern) {
    String type = typeName(pattern.type());
    if (!pattern.prefixed()) {
      return (type + ":" + pattern.name()).getBytes(StandardCharsets.UTF_8);
    }
    return JsonFactories.writeObject(json -> {
      json.writeNumberField("version", 1);
      json.writeStringField("resourceType", type);
      json.writeStringField("name", pattern.name());
      json.writeStringField("patternType", PREFIXED);
    });
  }

  /**
   * Returns the resource type's name in upper case with underscores, such as {@code
   * TRANSACTIONAL_ID}.
   */
  private static String typeName(ResourceType type) {
    return type.name().toUpperCase(Locale.ROOT);
  }

  /**
   * Parses an ACL change notification and returns the resource pattern whose ACLs changed, or null
   * if the data cannot be parsed.
   */
  public static @Nullable ResourcePattern decode(String path, byte @Nullable [] data) {
    if (data == null) {
      return null;
    }
    if (path.startsWith(LITERAL_PARENT)) {
      String[] parts = new String(data, StandardCharsets.UTF_8).split(":", 2);
      ResourceType type = parts.length < 2 ? null : ResourceType.fromZnodeName(parts[0]);
      return type == null ? null : new ResourcePattern(type, parts[1], false);
    }
    try {
      ZnodeJsonObject json = ZnodeJsonObject.parse(path, data);
      ResourceType type = ResourceType.fromZnodeName(json.text("resourceType"));
      return type == null
          ? null
          : new ResourcePattern(
              type, json.text("name"), json.text("patternType").equalsIgnoreCase(PREFIXED));
    } catch (MalformedKafkaZnodeException unreadable) {
      return null;
    }
  }

  /**
   * Returns the sequence number in the name of an ACL change notification znode, or -1 if the name
   * has none.
   */
  public static long sequence(String name) {
    try {
      return name.startsWith(NAME_PREFIX)
          ? Long.parseLong(name.substring(NAME_PREFIX.length()))
          : -1;
    } catch (NumberFormatException e) {
      return -1;
    }
  }
}
