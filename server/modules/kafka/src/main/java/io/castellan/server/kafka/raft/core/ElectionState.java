package io.castellan.server.kafka.raft.core;

import org.jspecify.annotations.Nullable;

/**
 * What a node must remember of the current epoch, so that it never votes twice in one.
 *
 * @param leaderId the elected leader, or -1; it stays this node's id after it has resigned
 * @param voted whom this node voted for, or null
 */
public record ElectionState(int epoch, int leaderId, @Nullable ReplicaKey voted) {
  /** Returns the state of an epoch in which nothing has happened yet. */
  public static ElectionState of(int epoch) {
    return new ElectionState(epoch, LeaderAndEpoch.NONE, null);
  }
}
