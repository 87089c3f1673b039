package io.castellan.server.zk.tree;

/**
 * The kind of a watch: one-time, persistent or persistent recursive. One watcher may hold all three
 * kinds on the same path.
 */
public enum WatchMode {
  /** A one-time watch, which is removed when it fires. */
  STANDARD(1),
  /** A persistent watch, which keeps firing until it is removed. */
  PERSISTENT(2),
  /**
   * A persistent recursive watch, which fires for the znode and all its descendants until it is
   * removed. It never fires NodeChildrenChanged.
   */
  RECURSIVE(4);

  private final int bit;

  WatchMode(int bit) {
    this.bit = bit;
  }

  int bit() {
    return bit;
  }
}
