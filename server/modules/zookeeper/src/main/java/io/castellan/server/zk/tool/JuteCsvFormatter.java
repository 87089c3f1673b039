package io.castellan.server.zk.tool;

import io.castellan.zk.protocol.data.Acl;
import java.util.List;

/**
 * Formats values as the {@code toString} of Apache ZooKeeper's Jute records does: comma-separated
 * fields, structures in {@code s{}}, lists in {@code v{}}, and escaped strings with a leading
 * apostrophe.
 */
final class JuteCsvFormatter {
  private JuteCsvFormatter() {}

  static String of(String value) {
    StringBuilder text = new StringBuilder(value.length() + 1).append('\'');
    for (int i = 0; i < value.length(); i++) {
      char c = value.charAt(i);
      switch (c) {
        case '\0' -> text.append("%00");
        case '\n' -> text.append("%0A");
        case '\r' -> text.append("%0D");
        case ',' -> text.append("%2C");
        case '}' -> text.append("%7D");
        case '%' -> text.append("%25");
        default -> text.append(c);
      }
    }
    return text.toString();
  }

  /** Formats a list that is a field of a Jute record, as {@code v{a,b}}. */
  static String vector(List<String> elements) {
    return "v{" + String.join(",", elements) + "}";
  }

  /** Formats an ACL entry that is nested in a Jute record, enclosed in {@code s{}}. */
  static String structure(Acl acl) {
    return "s{" + fields(acl) + "}";
  }

  /** Formats a list of ACL entries in square brackets, with a newline after each entry. */
  static String lines(List<Acl> acls) {
    return "[" + String.join(", ", acls.stream().map(acl -> fields(acl) + "\n").toList()) + "]";
  }

  private static String fields(Acl acl) {
    return acl.perms() + ",s{" + of(acl.id().scheme()) + "," + of(acl.id().id()) + "}";
  }
}
