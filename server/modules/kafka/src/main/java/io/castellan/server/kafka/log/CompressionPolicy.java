package io.castellan.server.kafka.log;

import io.castellan.kafka.protocol.record.Compression;
import io.castellan.server.config.TopicConfig;

/** Chooses the codec and compression level with which a topic's batches are stored. */
public final class CompressionPolicy {
  /** The value of {@code compression.type} that keeps the producer's codec. */
  private static final String PRODUCER = "producer";

  private CompressionPolicy() {}

  /** Returns whether the topic stores every batch in the codec that its producer chose. */
  public static boolean keepsProducerCodec(TopicConfig config) {
    return config.compressionType().equals(PRODUCER);
  }

  /**
   * Returns the codec in which to store a batch that the producer compressed with {@code
   * sourceCodec}.
   */
  public static Compression targetCodec(TopicConfig config, Compression sourceCodec) {
    if (keepsProducerCodec(config)) {
      return sourceCodec;
    }
    Compression configured = Compression.ofName(config.compressionType());
    return configured == null ? sourceCodec : configured;
  }

  /**
   * Returns whether the topic's LZ4 or Zstandard level makes compression slower than the default.
   */
  public static boolean hasSlowLevel(TopicConfig config) {
    // Any LZ4 level but the default selects the high-compression algorithm.
    return level(config, Compression.LZ4) != Compression.LZ4.defaultLevel()
        || level(config, Compression.ZSTD) > Compression.ZSTD.defaultLevel();
  }

  /** Returns the configured compression level for a codec (KIP-390). */
  static int level(TopicConfig config, Compression codec) {
    return switch (codec) {
      case NONE, SNAPPY -> codec.defaultLevel();
      case GZIP -> config.conversion().gzipLevel();
      case LZ4 -> config.conversion().lz4Level();
      case ZSTD -> config.conversion().zstdLevel();
    };
  }
}
