package io.castellan.server.zk.audit;

import io.castellan.zk.protocol.Permission;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.data.Id;
import io.castellan.zk.protocol.jute.JuteNullStringMarker;
import java.util.List;

/**
 * Builds one audit log line of tab-separated {@code key=value} pairs in Apache ZooKeeper's order.
 * Keys without a value are omitted.
 */
final class AuditLogLineBuilder {
  private static final int MAX_VALUE_LENGTH = 4096;

  private final StringBuilder text = new StringBuilder(192);

  AuditLogLineBuilder session(long id) {
    return with("session", "0x" + Long.toHexString(id));
  }

  AuditLogLineBuilder user(String name) {
    return with("user", name);
  }

  /**
   * Adds the user field: the names of the client's authenticated ids, followed by its IP address.
   */
  AuditLogLineBuilder users(List<Id> identities) {
    StringBuilder names = new StringBuilder();
    String ip = "";
    for (Id id : identities) {
      if (id.scheme().equals("ip")) {
        ip = id.id();
      } else if (!id.scheme().equals("super")) {
        // Ids of the super scheme are omitted because they are not user names.
        names.append(nameOf(id)).append(',');
      }
    }
    return user(names.append(ip).toString());
  }

  /**
   * Returns the user name of an id. For a digest id, {@code name:digest}, the digest is dropped.
   */
  private static String nameOf(Id id) {
    int colon = id.id().indexOf(':');
    return id.scheme().equals("digest") && colon >= 0 ? id.id().substring(0, colon) : id.id();
  }

  AuditLogLineBuilder ip(String address) {
    return with("ip", address);
  }

  AuditLogLineBuilder operation(String name) {
    return with("operation", name);
  }

  AuditLogLineBuilder znode(String path) {
    return with("znode", JuteNullStringMarker.printable(path));
  }

  AuditLogLineBuilder znodeType(String type) {
    return with("znode_type", type);
  }

  AuditLogLineBuilder acl(List<Acl> acl) {
    StringBuilder entries = new StringBuilder();
    for (Acl entry : acl) {
      entries.append(JuteNullStringMarker.printable(entry.id().scheme())).append(':');
      entries.append(JuteNullStringMarker.printable(entry.id().id())).append(':');
      entries.append(permissionLetters(entry.perms()));
      if (entries.length() > MAX_VALUE_LENGTH) {
        // Stop early, because the ACL text is truncated to MAX_VALUE_LENGTH in the audit line
        // anyway.
        break;
      }
    }
    return with("acl", entries.toString());
  }

  private static String permissionLetters(int perms) {
    return (Permission.CREATE.isIn(perms) ? "c" : "")
        + (Permission.DELETE.isIn(perms) ? "d" : "")
        + (Permission.READ.isIn(perms) ? "r" : "")
        + (Permission.WRITE.isIn(perms) ? "w" : "")
        + (Permission.ADMIN.isIn(perms) ? "a" : "");
  }

  String result(String result) {
    return with("result", result).text.toString();
  }

  /**
   * Appends a key=value field to the audit line. Removes control characters, which could forge
   * another field or line, and truncates long values.
   */
  private AuditLogLineBuilder with(String key, String value) {
    if (!text.isEmpty()) {
      text.append('\t');
    }
    text.append(key).append('=');
    int length = Math.min(value.length(), MAX_VALUE_LENGTH);
    for (int i = 0; i < length; i++) {
      char c = value.charAt(i);
      if (!Character.isISOControl(c)) {
        text.append(c);
      }
    }
    if (length < value.length()) {
      text.append("...");
    }
    return this;
  }
}
