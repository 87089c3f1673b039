package io.castellan.server.zk.tree;

/** Validates znode paths. */
public final class ZnodePathValidator {
  private ZnodePathValidator() {}

  /**
   * Returns whether the string is a valid znode path. A valid path starts with a slash, does not
   * end with one unless it is the root, and has no empty, {@code .} or {@code ..} segment and none
   * of the control or non-printable characters that ZooKeeper forbids.
   */
  public static boolean isValid(String path) {
    int length = path.length();
    if (length == 0 || path.charAt(0) != '/') {
      return false;
    }
    if (length == 1) {
      return true;
    }
    int segmentStart = 1;
    for (int i = 1; i <= length; i++) {
      if (i < length && path.charAt(i) != '/') {
        if (isForbidden(path.charAt(i))) {
          return false;
        }
        continue;
      }
      int segmentLength = i - segmentStart;
      if (segmentLength == 0
          || (segmentLength == 1 && path.charAt(i - 1) == '.')
          || (segmentLength == 2 && path.charAt(i - 1) == '.' && path.charAt(i - 2) == '.')) {
        return false;
      }
      segmentStart = i + 1;
    }
    return true;
  }

  /** Returns whether the path is one of the system znodes, which cannot be deleted. */
  public static boolean isReserved(String path) {
    return path.equals(ImmutableDataTree.ROOT)
        || path.equals(ImmutableDataTree.ZOOKEEPER)
        || path.equals(ImmutableDataTree.QUOTA)
        || path.equals(ImmutableDataTree.CONFIG);
  }

  private static boolean isForbidden(char c) {
    return c <= 0x1f || (c >= 0x7f && c <= 0x9f) || (c >= 0xd800 && c <= 0xf8ff) || c >= 0xfff0;
  }
}
