package io.castellan.server.kafka.zk.data;

import io.castellan.server.json.JsonFactories;
import io.castellan.server.kafka.security.KafkaAclEntry;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.security.ResourcePattern;
import io.castellan.server.kafka.security.ResourceType;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The znodes {@code /kafka-acl/<Type>/<name>} and {@code
 * /kafka-acl-extended/prefixed/<Type>/<prefix>}, which store the ACLs of one resource pattern.
 */
public final class ResourceAclZnode {
  private static final String LITERAL = "/kafka-acl";
  private static final String EXTENDED = "/kafka-acl-extended";
  private static final String PREFIXED = EXTENDED + "/prefixed";
  private static final String ALLOW = "Allow";
  private static final String DENY = "Deny";

  private ResourceAclZnode() {}

  /** Returns the paths of all ACL parent znodes, parents before children. */
  public static List<String> parents() {
    List<String> paths =
        new ArrayList<>(
            List.of(
                LITERAL,
                EXTENDED,
                PREFIXED,
                AclChangeNotificationZnode.LITERAL_PARENT,
                AclChangeNotificationZnode.EXTENDED_PARENT));
    for (ResourceType type : ResourceType.values()) {
      paths.add(parent(type, false));
      paths.add(parent(type, true));
    }
    return paths;
  }

  /**
   * Returns the path of the znode under which the ACLs of this resource type and pattern type are
   * stored.
   */
  public static String parent(ResourceType type, boolean prefixed) {
    return (prefixed ? PREFIXED : LITERAL) + "/" + type.znodeName();
  }

  /** Returns the path of the znode that stores the ACLs of a resource pattern. */
  public static String path(ResourcePattern pattern) {
    return parent(pattern.type(), pattern.prefixed()) + "/" + pattern.name();
  }

  /** Encodes a resource's ACL entries in format version 1. */
  public static byte[] encode(Collection<KafkaAclEntry> entries) {
    return JsonFactories.writeObject(json -> {
      json.writeNumberField("version", 1);
      json.writeArrayFieldStart("acls");
      for (KafkaAclEntry entry : entries) {
        json.writeStartObject();
        json.writeStringField("principal", entry.principal());
        json.writeStringField("permissionType", entry.allows() ? ALLOW : DENY);
        json.writeStringField("host", entry.host());
        json.writeStringField("operation", entry.operation().znodeName());
        json.writeEndObject();
      }
      json.writeEndArray();
    });
  }

  /**
   * Parses a resource's ACL entries. An empty znode has none.
   *
   * @throws MalformedKafkaZnodeException if any entry is invalid; invalid entries are not skipped,
   *     because skipping a DENY entry could grant access
   */
  public static Set<KafkaAclEntry> decode(String path, byte @Nullable [] data) {
    Set<KafkaAclEntry> entries = new LinkedHashSet<>();
    if (data == null || data.length == 0) {
      return entries;
    }
    for (ZnodeJsonObject entry : ZnodeJsonObject.parse(path, data).objects("acls")) {
      KafkaAclOperation operation = KafkaAclOperation.fromZnodeName(entry.text("operation"));
      String permission = entry.text("permissionType");
      if (operation == null
          || !(permission.equalsIgnoreCase(ALLOW) || permission.equalsIgnoreCase(DENY))) {
        throw new MalformedKafkaZnodeException(
            path,
            "unknown operation or permission type in ACL entry: "
                + entry.text("operation")
                + " "
                + permission);
      }
      entries.add(
          new KafkaAclEntry(
              entry.text("principal"),
              entry.text("host"),
              operation,
              permission.equalsIgnoreCase(ALLOW)));
    }
    return entries;
  }
}
