package io.castellan.server.kafka.partition;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.log.RemoteLog;

/** Connects this broker's replicas to tiered storage. Thread-safe. */
public interface RemoteLogService {
  /** Starts the work for a replica. From then on it follows the partition's role and config. */
  RemoteLog open(PartitionHandle partition, Uuid topicId);
}
