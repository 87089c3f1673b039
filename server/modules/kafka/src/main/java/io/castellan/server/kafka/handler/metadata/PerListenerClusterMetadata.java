package io.castellan.server.kafka.handler.metadata;

import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.PartitionImage;
import java.util.ArrayList;
import java.util.List;

/**
 * The cluster as seen by clients of one listener: brokers without that listener count as offline.
 */
record PerListenerClusterMetadata(ClusterImage image, String listener) {
  boolean isReachable(int brokerId) {
    BrokerImage broker = image.broker(brokerId);
    return broker != null && broker.endpoint(listener) != null;
  }

  /**
   * Returns a partition's offline replicas. Allocates nothing in the common case that all are
   * online.
   */
  List<Integer> offlineReplicas(PartitionImage partition) {
    List<Integer> replicas = partition.replicas();
    List<Integer> offline = List.of();
    for (int i = 0; i < replicas.size(); i++) {
      if (!isReachable(replicas.get(i)) || partition.failedReplicas().contains(replicas.get(i))) {
        offline = offline.isEmpty() ? new ArrayList<>() : offline;
        offline.add(replicas.get(i));
      }
    }
    return offline;
  }
}
