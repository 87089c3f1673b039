package io.castellan.server.kafka.log;

import io.castellan.kafka.protocol.record.BatchDecompressor;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.kafka.protocol.record.EntryReader;
import io.castellan.kafka.protocol.record.Expansion;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.server.config.TopicConfig;
import io.netty.buffer.ByteBuf;

/**
 * Rewrites produced records as one batch of message format 2. This is needed to change the
 * compression codec, to make the offset deltas consecutive, or to up-convert an older format.
 */
final class RecordBatchRewriter {
  private RecordBatchRewriter() {}

  /**
   * Returns the maximum size of one decompressed record that may be held in memory while a batch is
   * recompressed or up-converted.
   */
  static int maxRecordBytes(int storedBytes, TopicConfig config) {
    return Math.min(
        config.conversion().maxDecompressedBytes(), Expansion.maxForRequest(storedBytes));
  }

  /**
   * Rewrites the records in {@code from} as one batch in {@code to}. Stops early once the output
   * exceeds {@code max.message.bytes}. The batch is then incomplete, and the caller must reject it.
   */
  static void rewrite(ByteBuf from, ByteBuf to, Compression codec, TopicConfig config)
      throws InvalidRecordException {
    RecordBatchBuilder builder =
        new RecordBatchBuilder(to).compression(codec, CompressionPolicy.level(config, codec));
    boolean finished = false;
    Records entries = new Records().wrap(from);
    BatchDecompressor decompressor = RecordBatchValidator.threadLocal().decompressor();
    try (EntryReader reader =
        new EntryReader(maxRecordBytes(from.readableBytes(), config), decompressor)) {
      while (entries.next()) {
        copyProducerState(entries, builder);
        reader.open(entries);
        // Write at least one record even if the batch header alone exceeds max.message.bytes,
        // because a batch must not be empty.
        while ((builder.count() == 0 || builder.sizeInBytes() <= config.maxMessageBytes())
            && reader.next()) {
          builder.append(reader.record());
        }
      }
      builder.finish();
      finished = true;
    } finally {
      if (!finished) {
        builder.abandon();
      }
    }
  }

  private static void copyProducerState(Records entry, RecordBatchBuilder builder) {
    if (entry.magic() == RecordBatch.MAGIC) {
      RecordBatch batch = entry.batch();
      if (batch.hasProducerId()) {
        builder.producer(
            batch.producerId(),
            batch.producerEpoch(),
            batch.baseSequence(),
            batch.isTransactional());
      }
    }
  }
}
