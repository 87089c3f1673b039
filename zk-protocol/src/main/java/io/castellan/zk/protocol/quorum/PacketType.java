package io.castellan.zk.protocol.quorum;

import org.jspecify.annotations.Nullable;

/** The types of the quorum packets exchanged between a learner and the leader. */
public enum PacketType {
  /** A learner forwards a client request to the leader. */
  REQUEST(1),
  /** The leader proposes a transaction. */
  PROPOSAL(2),
  /** A learner acknowledges that it has persisted what the leader sent. */
  ACK(3),
  /** The leader commits a proposal. */
  COMMIT(4),
  /** A heartbeat. The learner's ping lists its recently active sessions. */
  PING(5),
  /** A learner's request to revalidate a session, and the leader's response. */
  REVALIDATE(6),
  /**
   * The leader's reply to a sync request that a learner forwarded. It is sent after all earlier
   * commits.
   */
  SYNC(7),
  /** The leader sends a committed transaction to an observer. */
  INFORM(8),
  /** The leader commits a reconfiguration. */
  COMMIT_AND_ACTIVATE(9),
  /** Marks the end of the history that the leader sends to a learner during synchronization. */
  NEW_LEADER(10),
  /** A follower's first packet, with its server id and accepted epoch. */
  FOLLOWER_INFO(11),
  /** The leader signals that synchronization is complete and the learner may serve clients. */
  UP_TO_DATE(12),
  /** Starts a DIFF sync: the transactions that the learner is missing follow. */
  DIFF(13),
  /** Starts a TRUNC sync: the learner must truncate its log. */
  TRUNC(14),
  /** Starts a SNAP sync: a full snapshot follows. */
  SNAP(15),
  /** An observer's first packet, with its server id and accepted epoch. */
  OBSERVER_INFO(16),
  /** The leader proposes the new epoch. */
  LEADER_INFO(17),
  /** A learner acknowledges the new epoch. */
  ACK_EPOCH(18),
  /** The leader sends a committed reconfiguration to an observer. */
  INFORM_AND_ACTIVATE(19);

  private static final PacketType[] IN_ORDER = values();

  private final int code;

  PacketType(int code) {
    this.code = code;
  }

  /** Returns the wire code of this packet type. */
  public int code() {
    return code;
  }

  /** Returns the packet type with the given wire code, or null if the code is unknown. */
  public static @Nullable PacketType fromCode(int code) {
    return code >= 1 && code <= IN_ORDER.length ? IN_ORDER[code - 1] : null;
  }
}
