package io.castellan.server.balance.core;

import io.castellan.server.kafkaclient.PartitionId;
import java.util.Collections;
import java.util.List;

/** A change of a partition's replicas. The first replica of a list is the preferred leader. */
public record Move(PartitionId partition, List<Integer> from, List<Integer> to) {
  /** Returns the brokers that have to copy the partition. */
  public List<Integer> adding() {
    return to.stream().filter(broker -> !from.contains(broker)).toList();
  }

  /** A cancellation deletes the new replicas, which may by now stand in for old ones. */
  public boolean isSafeToCancel(List<Integer> isr) {
    return isr.containsAll(from) || Collections.disjoint(isr, adding());
  }

  /** Returns the brokers that delete their copy. */
  public List<Integer> removing() {
    return from.stream().filter(broker -> !to.contains(broker)).toList();
  }
}
