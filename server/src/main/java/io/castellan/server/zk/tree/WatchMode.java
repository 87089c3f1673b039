package io.castellan.server.zk.tree;

/** The lifetime and scope of a watch. One watcher may hold all modes on the same path. */
public enum WatchMode {
  /** Fires once. */
  STANDARD(1),
  /** Fires until it is removed. */
  PERSISTENT(2),
  /** Fires until it is removed, also for all descendants, but never with NodeChildrenChanged. */
  RECURSIVE(4);

  private final int bit;

  WatchMode(int bit) {
    this.bit = bit;
  }

  int bit() {
    return bit;
  }
}
