package io.castellan.server.kafka.metrics.jmx;

import io.castellan.server.kafka.partition.PartitionProxy;
import io.castellan.server.kafka.partition.PartitionRole;

/** Predicates on the replication state of partitions that this broker leads. */
final class ReplicationHealthChecks {
  private ReplicationHealthChecks() {}

  static boolean isLeader(PartitionProxy partition) {
    return partition.role().isLeader();
  }

  static boolean isUnderReplicated(PartitionProxy partition) {
    return partition.role().isUnderReplicated();
  }

  static boolean isReassigning(PartitionProxy partition) {
    return partition.role().isReassigning();
  }

  static boolean isUnderMinIsr(PartitionProxy partition) {
    return replicasAboveMinIsr(partition) < 0;
  }

  static boolean isAtMinIsr(PartitionProxy partition) {
    return replicasAboveMinIsr(partition) == 0;
  }

  private static int replicasAboveMinIsr(PartitionProxy partition) {
    PartitionRole role = partition.role();
    return role.isr().size() - role.effectiveMinIsr(partition.config().minInsyncReplicas());
  }
}
