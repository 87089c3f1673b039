package io.castellan.server.config;

/**
 * Config for the share coordinator and the {@code __share_group_state} topic (KIP-932).
 *
 * @param partitionCount the partition count to create the topic with
 * @param replicationFactor the replication factor to create the topic with
 * @param minInsyncReplicas the {@code min.insync.replicas} to create the topic with
 * @param segmentBytes the topic's segment size
 * @param loadBufferBytes the read size when loading a partition
 * @param writeTimeoutMs timeout for replicating a record to the ISR
 * @param updatesPerSnapshot the number of update records between snapshot records
 * @param pruneIntervalMs interval at which obsolete records are deleted from the start of the log
 * @param compressionCodec the codec id of the topic's batches
 */
public record ShareStateSettings(
    int partitionCount,
    int replicationFactor,
    int minInsyncReplicas,
    int segmentBytes,
    int loadBufferBytes,
    int writeTimeoutMs,
    int updatesPerSnapshot,
    int pruneIntervalMs,
    int compressionCodec) {
  static ShareStateSettings of(Settings settings) {
    return new ShareStateSettings(
        settings.getInt("share.coordinator.state.topic.num.partitions"),
        settings.getInt("share.coordinator.state.topic.replication.factor"),
        settings.getInt("share.coordinator.state.topic.min.isr"),
        settings.getInt("share.coordinator.state.topic.segment.bytes"),
        settings.getInt("share.coordinator.load.buffer.size"),
        settings.getInt("share.coordinator.write.timeout.ms"),
        settings.getInt("share.coordinator.snapshot.update.records.per.snapshot"),
        settings.getInt("share.coordinator.state.topic.prune.interval.ms"),
        settings.getInt("share.coordinator.state.topic.compression.codec"));
  }
}
