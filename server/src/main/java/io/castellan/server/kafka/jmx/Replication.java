package io.castellan.server.kafka.jmx;

import io.castellan.server.kafka.partition.PartitionProxy;
import io.castellan.server.kafka.partition.PartitionRole;

/** Predicates on the replication state of partitions that this broker leads. */
final class Replication {
  private Replication() {}

  static boolean any(PartitionProxy partition) {
    return partition.role().leads();
  }

  static boolean isUnder(PartitionProxy partition) {
    return partition.role().isUnderReplicated();
  }

  static boolean isReassigned(PartitionProxy partition) {
    return partition.role().isReassigned();
  }

  static boolean isUnderMinIsr(PartitionProxy partition) {
    return spare(partition) < 0;
  }

  static boolean isAtMinIsr(PartitionProxy partition) {
    return spare(partition) == 0;
  }

  private static int spare(PartitionProxy partition) {
    PartitionRole role = partition.role();
    return role.isr().size() - role.leastInSync(partition.config().minInsyncReplicas());
  }
}
