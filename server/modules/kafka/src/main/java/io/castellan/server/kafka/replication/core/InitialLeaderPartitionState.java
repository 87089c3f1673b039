package io.castellan.server.kafka.replication.core;

import java.util.List;

/**
 * The partition state with which this broker starts a leader epoch.
 *
 * @param partitionEpoch the version of the partition state
 * @param isr the broker ids of the ISR
 * @param replicas the broker ids of all replicas
 * @param epochStartOffset the first offset of this leader epoch
 */
public record InitialLeaderPartitionState(
    int leaderEpoch,
    int partitionEpoch,
    List<Integer> isr,
    List<Integer> replicas,
    long epochStartOffset) {
  /** Makes immutable copies of the ISR and the replica list. */
  public InitialLeaderPartitionState {
    isr = List.copyOf(isr);
    replicas = List.copyOf(replicas);
  }
}
