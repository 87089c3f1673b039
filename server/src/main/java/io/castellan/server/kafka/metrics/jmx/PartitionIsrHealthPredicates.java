package io.castellan.server.kafka.metrics.jmx;

import io.castellan.server.kafka.partition.HostedPartitionHandle;
import io.castellan.server.kafka.partition.PartitionRole;

/** Predicates on the replication state of partitions that this broker leads. */
final class PartitionIsrHealthPredicates {
  private PartitionIsrHealthPredicates() {}

  static boolean isLeader(HostedPartitionHandle partition) {
    return partition.role().isLeader();
  }

  static boolean isUnderReplicated(HostedPartitionHandle partition) {
    return partition.role().isUnderReplicated();
  }

  static boolean isReassigning(HostedPartitionHandle partition) {
    return partition.role().isReassigning();
  }

  static boolean isUnderMinIsr(HostedPartitionHandle partition) {
    return replicasAboveMinIsr(partition) < 0;
  }

  static boolean isAtMinIsr(HostedPartitionHandle partition) {
    return replicasAboveMinIsr(partition) == 0;
  }

  private static int replicasAboveMinIsr(HostedPartitionHandle partition) {
    PartitionRole role = partition.role();
    return role.isr().size() - role.effectiveMinIsr(partition.config().minInsyncReplicas());
  }
}
