package io.castellan.server.ops.client;

import io.castellan.server.failure.OperationException;

/** Validates, splits and joins znode paths. */
public final class ZnodePaths {
  private ZnodePaths() {}

  /** Returns a path if it is valid by ZooKeeper's rules, and otherwise throws a 400 failure. */
  public static String validate(String path) {
    if (!path.startsWith("/")) {
      throw OperationException.badRequest("A znode path must start with a slash.");
    }
    if (path.chars().anyMatch(ZnodePaths::isForbidden)) {
      throw OperationException.badRequest(
          "A znode path cannot have control characters, emoji or private-use characters.");
    }
    String closed = path + "/";
    if (!path.equals("/")
        && (closed.contains("//") || closed.contains("/./") || closed.contains("/../"))) {
      throw OperationException.badRequest(
          "A znode path cannot end with a slash, or have an empty name, . or .. in it.");
    }
    return path;
  }

  /**
   * Validates the path of a znode to create. The path of a sequential znode may end with a slash,
   * because ZooKeeper appends the sequence number.
   */
  public static void validateNew(String path, boolean sequential) {
    validate(sequential ? path + "0" : path);
  }

  private static boolean isForbidden(int c) {
    return Character.isISOControl(c) || (c >= 0xd800 && c <= 0xf8ff) || c >= 0xfff0;
  }

  /** Returns the full path of a child znode, given the parent's path and the child's name. */
  public static String child(String parent, String name) {
    return parent.equals("/") ? "/" + name : parent + "/" + name;
  }

  /** Returns the path of the parent. The root is its own parent. */
  public static String parent(String path) {
    return path.substring(0, Math.max(1, path.lastIndexOf('/')));
  }

  /** Returns the last segment of a path; empty for the root. */
  public static String name(String path) {
    return path.substring(path.lastIndexOf('/') + 1);
  }

  /** Returns whether a path is the given one or lies below it. */
  public static boolean isWithin(String path, String ancestor) {
    return path.equals(ancestor) || path.startsWith(child(ancestor, ""));
  }

  static boolean isValid(String path) {
    try {
      validate(path);
      return true;
    } catch (OperationException e) {
      return false;
    }
  }
}
