package io.castellan.server.kafka.raft.core;

import java.util.List;

/** A record that the quorum writes for itself, in a control batch of the log or of a snapshot. */
public sealed interface Control {
  /** The first record of a leader's epoch. */
  record LeaderChange(int leaderId, List<Integer> voters, List<Integer> grantingVoters)
      implements Control {}

  /**
   * The first record of a snapshot.
   *
   * @param lastTimestampMs the append time of the last batch that the snapshot covers
   */
  record SnapshotHeader(long lastTimestampMs) implements Control {}

  /** The last record of a snapshot. */
  record SnapshotFooter() implements Control {}

  /** Sets {@code kraft.version}. */
  record KraftVersion(int version) implements Control {}

  /** Replaces the voters, as soon as it is appended. */
  record Voters(VoterSet voters) implements Control {}
}
