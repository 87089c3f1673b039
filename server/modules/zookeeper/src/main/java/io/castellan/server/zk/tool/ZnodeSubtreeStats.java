package io.castellan.server.zk.tool;

/**
 * A znode from a snapshot, with the descendant count and data size of its subtree. Both totals are
 * final once the whole subtree has been read.
 */
final class ZnodeSubtreeStats {
  private final String path;
  private final int depth;
  private long descendants;
  private long bytes;

  /**
   * Creates the size statistics for the subtree rooted at a znode.
   *
   * @param path the znode's path; {@code /} for the root
   * @param depth the number of the znode's ancestors
   * @param bytes the size of the znode's own data
   */
  ZnodeSubtreeStats(String path, int depth, long bytes) {
    this.path = path;
    this.depth = depth;
    this.bytes = bytes;
  }

  /**
   * Adds a child's descendant count and data size to this subtree's totals. The child's subtree
   * must have been read completely.
   */
  void add(ZnodeSubtreeStats child) {
    descendants += 1 + child.descendants;
    bytes += child.bytes;
  }

  String path() {
    return path;
  }

  int depth() {
    return depth;
  }

  long descendants() {
    return descendants;
  }

  /** Returns the data size of this node and all its descendants. */
  long bytes() {
    return bytes;
  }
}
