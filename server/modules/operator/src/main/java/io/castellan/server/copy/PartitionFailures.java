package io.castellan.server.copy;

import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.PartitionId;

/**
 * Receives the failures of single partitions. One whose error is not retriable stops its partition.
 */
public interface PartitionFailures {
  void onFailure(PartitionId id, ClusterException failure);
}
