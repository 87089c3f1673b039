package io.castellan.zk.protocol;

import org.jspecify.annotations.Nullable;

/** The session state carried in a watch event. Servers send only {@link #SYNC_CONNECTED}. */
public enum KeeperState {
  /** Deprecated in Apache ZooKeeper and no longer used. */
  UNKNOWN(-1),
  /** The client is not connected to any server. */
  DISCONNECTED(0),
  /** Deprecated in Apache ZooKeeper and no longer used. */
  NO_SYNC_CONNECTED(1),
  /** The client is connected to a server that is part of a quorum. */
  SYNC_CONNECTED(3),
  /** Client authentication failed. */
  AUTH_FAILED(4),
  /** The client is connected to a read-only server, which has no quorum. */
  CONNECTED_READ_ONLY(5),
  /** The client has completed SASL authentication. */
  SASL_AUTHENTICATED(6),
  /** The client has been closed. */
  CLOSED(7),
  /** The session has expired. */
  EXPIRED(-112);

  private final int code;

  KeeperState(int code) {
    this.code = code;
  }

  /** Returns the wire code of this state. */
  public int code() {
    return code;
  }

  /** Returns the state with the given wire code, or null if the code is unknown. */
  public static @Nullable KeeperState fromCode(int code) {
    for (KeeperState state : values()) {
      if (state.code == code) {
        return state;
      }
    }
    return null;
  }
}
