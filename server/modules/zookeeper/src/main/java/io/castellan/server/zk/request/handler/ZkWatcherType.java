package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.request.ZkServerCnxn;
import io.castellan.server.zk.tree.WatchManager;
import io.castellan.server.zk.tree.WatchMode;
import io.castellan.zk.protocol.jute.JuteException;

/** The watcher type in a checkWatches or removeWatches request. */
enum ZkWatcherType {
  /** Child watches, set by getChildren. */
  CHILDREN(1),
  /** Data watches, set by exists and getData. */
  DATA(2),
  /** Selects all watches on the path, whatever their type. */
  ANY(3),
  /** Selects the persistent, non-recursive watches that were set by addWatch. */
  PERSISTENT(4),
  /** Selects the persistent recursive watches that were set by addWatch. */
  PERSISTENT_RECURSIVE(5);

  private final int code;

  ZkWatcherType(int code) {
    this.code = code;
  }

  static ZkWatcherType fromCode(int code) {
    for (ZkWatcherType type : values()) {
      if (type.code == code) {
        return type;
      }
    }
    throw JuteException.of("watcher type", code, "1..5");
  }

  boolean isHeld(String path, ZkServerCnxn client) {
    WatchManager watches = client.watches();
    return switch (this) {
      case CHILDREN -> watches.hasWatch(path, client, true, WatchMode.STANDARD);
      case DATA -> watches.hasWatch(path, client, false, WatchMode.STANDARD);
      case PERSISTENT -> watches.hasWatch(path, client, false, WatchMode.PERSISTENT);
      case PERSISTENT_RECURSIVE -> watches.hasWatch(path, client, false, WatchMode.RECURSIVE);
      case ANY ->
          CHILDREN.isHeld(path, client)
              || DATA.isHeld(path, client)
              || PERSISTENT.isHeld(path, client)
              || PERSISTENT_RECURSIVE.isHeld(path, client);
    };
  }

  /**
   * Removes all of the client's watches of this type on the path, and returns whether there were
   * any.
   */
  boolean remove(String path, ZkServerCnxn client) {
    WatchManager watches = client.watches();
    boolean removed = false;
    if (this == CHILDREN || this == ANY) {
      removed |= watches.remove(path, client, true, WatchMode.STANDARD);
    }
    if (this == DATA || this == ANY) {
      removed |= watches.remove(path, client, false, WatchMode.STANDARD);
    }
    if (this == PERSISTENT || this == ANY) {
      removed |= watches.remove(path, client, true, WatchMode.PERSISTENT);
      removed |= watches.remove(path, client, false, WatchMode.PERSISTENT);
    }
    if (this == PERSISTENT_RECURSIVE || this == ANY) {
      removed |= watches.remove(path, client, false, WatchMode.RECURSIVE);
    }
    return removed;
  }
}
