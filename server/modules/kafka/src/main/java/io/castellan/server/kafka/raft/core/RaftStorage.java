package io.castellan.server.kafka.raft.core;

import io.netty.buffer.ByteBuf;
import org.jspecify.annotations.Nullable;

/** The files of a {@link RaftNode}. Buffers are on the heap and need no release. */
public interface RaftStorage {
  /** Appends whole batches. They can be read at once, and are durable after {@link #flush}. */
  void append(ByteBuf batches);

  /** Makes the appends and truncations durable. */
  void flush();

  /** Removes the batches from an offset on. */
  void truncate(long endOffset);

  /** Returns whole batches from an offset on: at least one, unless the log ends there. */
  ByteBuf read(long offset, int maxBytes);

  /** Returns the size of a snapshot, or -1 if there is no such snapshot. */
  long snapshotSize(OffsetAndEpoch snapshot);

  /** Returns a part of a snapshot's file. */
  ByteBuf readSnapshot(OffsetAndEpoch snapshot, long position, int bytes);

  /** Stores the next part of the leader's snapshot. Position 0 discards any unfinished one. */
  void writeSnapshot(OffsetAndEpoch snapshot, long position, ByteBuf bytes);

  /**
   * Durably replaces the log and all snapshots with the one that was just written.
   *
   * @return its membership, or null if it is damaged and was discarded
   */
  @Nullable QuorumMembership installSnapshot(OffsetAndEpoch snapshot);

  /** Durably stores the epoch and vote. */
  void saveElection(ElectionState state, QuorumMembership membership);

  /** Durably records that the node has made up for its {@link DataLoss}. */
  void clearDataLoss();

  /** Returns the operator's command that makes the node go on despite a loss. */
  String acceptCommand();

  /** Notes that the leader lacks this log's records, and returns the {@link #acceptCommand}. */
  default String recordConflict() {
    return acceptCommand();
  }
}
