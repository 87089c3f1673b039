package io.castellan.server.config;

/**
 * Config for committed offsets and the {@code __consumer_offsets} topic.
 *
 * @param partitionCount the partition count to create the topic with
 * @param replicationFactor the replication factor to create the topic with
 * @param segmentBytes the topic's segment size
 * @param compressionCodec the codec id of the topic's batches: 0 none, 1 gzip, 2 snappy, 3 lz4, 4
 *     zstd
 * @param retentionMs how long the offsets of an empty group are retained
 * @param retentionCheckMs interval between checks for expired offsets
 * @param commitTimeoutMs how long a commit waits for replication
 * @param requiredAcks the acks that a commit requires; -1 for the full ISR
 * @param loadBufferBytes the read size when loading a partition
 * @param metadataMaxBytes maximum size of a commit's metadata
 */
public record OffsetsSettings(
    int partitionCount,
    int replicationFactor,
    int segmentBytes,
    int compressionCodec,
    long retentionMs,
    long retentionCheckMs,
    int commitTimeoutMs,
    int requiredAcks,
    int loadBufferBytes,
    int metadataMaxBytes) {
  private static final int CODEC_COUNT = 5;

  static OffsetsSettings of(Settings settings) {
    int replicationFactor = settings.getInt("offsets.topic.replication.factor");
    int acks = settings.getInt("offsets.commit.required.acks");
    if (acks < -1 || acks > replicationFactor) {
      throw new ConfigException(
          "offsets.commit.required.acks: "
              + acks
              + " is out of range. It must be from -1 to offsets.topic.replication.factor ("
              + replicationFactor
              + ")");
    }
    int codec = settings.getInt("offsets.topic.compression.codec");
    if (codec < 0 || codec >= CODEC_COUNT) {
      throw new ConfigException(
          "offsets.topic.compression.codec: "
              + codec
              + " is not a codec id. Use 0 (none), 1 (gzip), 2 (snappy), 3 (lz4) or 4 (zstd)");
    }
    return new OffsetsSettings(
        settings.getInt("offsets.topic.num.partitions"),
        replicationFactor,
        settings.getInt("offsets.topic.segment.bytes"),
        codec,
        settings.getLong("offsets.retention.minutes") * 60_000,
        settings.getLong("offsets.retention.check.interval.ms"),
        settings.getInt("offsets.commit.timeout.ms"),
        acks,
        settings.getInt("offsets.load.buffer.size"),
        settings.getInt("offset.metadata.max.bytes"));
  }
}
