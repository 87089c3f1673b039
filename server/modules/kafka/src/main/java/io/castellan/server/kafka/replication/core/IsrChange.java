package io.castellan.server.kafka.replication.core;

import java.util.List;

/**
 * An ISR change that a leader proposes to the controller or writes to the partition state znode.
 *
 * @param isr the broker ids of the proposed ISR
 * @param brokerEpochs the broker epoch of each member; -1 if it reported none, and for the leader
 *     itself
 * @param leaderEpoch the proposing leader's epoch
 * @param partitionEpoch the version of the partition state that the change is based on
 */
public record IsrChange(
    List<Integer> isr, List<Long> brokerEpochs, int leaderEpoch, int partitionEpoch) {
  /** Makes immutable copies of the ISR and the broker epochs. */
  public IsrChange {
    isr = List.copyOf(isr);
    brokerEpochs = List.copyOf(brokerEpochs);
  }
}
