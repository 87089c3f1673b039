package io.castellan.zk.protocol.quorum;

import org.jspecify.annotations.Nullable;

/** A server's state in the ensemble, as reported in its election notifications. */
public enum PeerState {
  /** The server is taking part in a leader election. */
  LOOKING(0),
  /** The server is a follower, which votes. */
  FOLLOWING(1),
  /** The server is the leader. */
  LEADING(2),
  /** The server is an observer, which follows the leader but does not vote. */
  OBSERVING(3);

  private static final PeerState[] BY_CODE = values();

  private final int code;

  PeerState(int code) {
    this.code = code;
  }

  /** Returns the wire code of this state. */
  public int code() {
    return code;
  }

  /** Returns the state with the given wire code, or null if the code is unknown. */
  public static @Nullable PeerState fromCode(int code) {
    return code >= 0 && code < BY_CODE.length ? BY_CODE[code] : null;
  }
}
