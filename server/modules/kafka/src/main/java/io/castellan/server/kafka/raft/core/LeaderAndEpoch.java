package io.castellan.server.kafka.raft.core;

/**
 * An epoch of the quorum and its leader.
 *
 * @param leaderId the leader's node id, or {@link #NONE} if it is unknown
 */
public record LeaderAndEpoch(int leaderId, int epoch) {
  /** Stands for no node. */
  public static final int NONE = -1;

  public boolean hasLeader() {
    return leaderId != NONE;
  }
}
