package io.castellan.server.ops.client;

import io.castellan.kafka.protocol.message.Metadata;

/** The replication state of a partition, from best to worst. */
public enum PartitionHealth {
  /** All replicas are in sync. */
  HEALTHY,
  /** The partition has a leader, but some replicas are not in sync. */
  UNDER_REPLICATED,
  /** The partition has no leader. */
  OFFLINE;

  /** Classifies a partition as healthy, under-replicated or offline. */
  public static PartitionHealth of(Metadata.Response.Partition partition) {
    if (partition.leaderId() < 0) {
      return OFFLINE;
    }
    return partition.isrNodes().size() < partition.replicaNodes().size()
        ? UNDER_REPLICATED
        : HEALTHY;
  }

  /** Returns the replication health of a topic, which is that of its least healthy partition. */
  public static PartitionHealth of(Metadata.Response.Topic topic) {
    return topic.partitions().stream()
        .map(PartitionHealth::of)
        .max(Enum::compareTo)
        .orElse(OFFLINE);
  }
}
