package io.castellan.server.kafka.log.cleaner;

import io.castellan.kafka.protocol.record.Compression;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.Record;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.kafka.protocol.record.RecordReader;
import io.castellan.server.kafka.log.producer.ProducerLastOffsetAndEpoch;
import io.netty.buffer.ByteBuf;
import java.util.BitSet;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Compacts one batch of magic 2 and writes the records that are retained.
 *
 * <p>A record is retained if it is the latest for its key. A tombstone is retained until its
 * batch's delete horizon, which is set by the first compaction that sees it (KIP-534). Records of
 * aborted transactions are removed. A transaction marker is removed once no record of its
 * transaction remains and its own delete horizon has passed. Retained records keep their offsets,
 * and the batch keeps its offset and sequence ranges. The last batch of an active producer is
 * retained even if it is empty (KAFKA-4586 and KIP-98). So is the last batch of the range, because
 * a new follower could otherwise not reach the end of a log whose active segment is empty
 * (KAFKA-17076).
 *
 * <p>Not thread-safe.
 */
final class RecordBatchCompactor {
  private final OffsetMap map;
  private final CleanedTransactionMetadata transactions;
  private final Map<Long, ProducerLastOffsetAndEpoch> producers;
  private final long rangeEndOffset;
  private final long nowMs;
  private final long deleteHorizonMs;
  private final RecordReader reader;
  private final BitSet retained = new BitSet();
  private int recordsRead;
  private boolean hasTombstones;

  /**
   * Creates a compactor for one group of segments.
   *
   * @param producers the last record of each active producer, by producer id
   * @param rangeEndOffset the first offset that may not be cleaned
   * @param deleteRetentionMs {@code delete.retention.ms}
   * @param reader a reader of whole records
   */
  RecordBatchCompactor(
      OffsetMap map,
      CleanedTransactionMetadata transactions,
      Map<Long, ProducerLastOffsetAndEpoch> producers,
      long rangeEndOffset,
      long nowMs,
      long deleteRetentionMs,
      RecordReader reader) {
    this.map = map;
    this.transactions = transactions;
    this.producers = producers;
    this.rangeEndOffset = rangeEndOffset;
    this.nowMs = nowMs;
    // Cap the delete horizon at Long.MAX_VALUE, so that a very large delete.retention.ms does not
    // overflow.
    this.deleteHorizonMs =
        deleteRetentionMs > Long.MAX_VALUE - nowMs ? Long.MAX_VALUE : nowMs + deleteRetentionMs;
    this.reader = reader;
  }

  /**
   * Writes the retained records of a batch.
   *
   * @return the number of retained records; 0 if an empty batch or nothing was written
   * @throws InvalidRecordException if the batch is corrupt, in which case it must not be dropped
   */
  int clean(RecordBatch batch, ByteBuf out) throws InvalidRecordException {
    boolean abortedOrObsoleteMarker =
        batch.isControl() ? transactions.onControlBatch(batch) : transactions.onDataBatch(batch);
    boolean discard =
        abortedOrObsoleteMarker && (!batch.isControl() || isDeleteHorizonReached(batch));
    int count = discard ? 0 : selectRetained(batch);
    if (count == 0) {
      if (batch.lastOffset() + 1 == rangeEndOffset || isLastOfProducer(batch)) {
        RecordBatchBuilder.writeEmpty(batch, out);
      }
      return 0;
    }
    boolean setDeleteHorizon =
        !batch.hasDeleteHorizon()
            && (hasTombstones || (abortedOrObsoleteMarker && batch.isControl()));
    if (count == recordsRead && !setDeleteHorizon) {
      out.writeBytes(batch.buffer(), batch.index(), batch.sizeInBytes());
    } else {
      rewrite(batch, setDeleteHorizon, out);
    }
    return count;
  }

  /** Selects the records to retain and returns their count. */
  private int selectRetained(RecordBatch batch) throws InvalidRecordException {
    retained.clear();
    hasTombstones = false;
    recordsRead = 0;
    int count = 0;
    try (reader) {
      reader.open(batch);
      while (reader.next()) {
        Record record = reader.record();
        if (batch.isControl() || shouldRetain(record, batch)) {
          retained.set(recordsRead);
          hasTombstones |= record.valueSize() < 0;
          count++;
        }
        recordsRead++;
      }
    }
    return count;
  }

  private boolean shouldRetain(Record record, RecordBatch batch) {
    if (record.offset() > map.latestOffset()) {
      // Keep the record, because the offset map filled up before this offset and cannot tell
      // whether it is superseded.
      return true;
    }
    ByteBuf key = record.key();
    if (key == null) {
      // Drop a record without a key, which was written before the topic had cleanup.policy=compact.
      return false;
    }
    return record.offset() >= map.get(key)
        && (record.valueSize() >= 0 || !isDeleteHorizonReached(batch));
  }

  private boolean isDeleteHorizonReached(RecordBatch batch) {
    return batch.hasDeleteHorizon() && batch.baseTimestamp() <= nowMs;
  }

  private boolean isLastOfProducer(RecordBatch batch) {
    ProducerLastOffsetAndEpoch last =
        batch.hasProducerId() ? producers.get(batch.producerId()) : null;
    if (last == null) {
      return false;
    }
    return last.lastDataOffset() >= 0
        ? batch.lastOffset() == last.lastDataOffset()
        : batch.isControl() && batch.producerEpoch() == last.epoch();
  }

  private void rewrite(RecordBatch batch, boolean setDeleteHorizon, ByteBuf out)
      throws InvalidRecordException {
    RecordBatchBuilder builder =
        new RecordBatchBuilder(out)
            .compression(codecOf(batch))
            .baseOffset(batch.baseOffset())
            .leaderEpoch(batch.partitionLeaderEpoch())
            .producer(
                batch.producerId(),
                batch.producerEpoch(),
                batch.baseSequence(),
                batch.isTransactional());
    switch (batch.timestampType()) {
      case LOG_APPEND_TIME -> builder.logAppendTime(batch.maxTimestamp());
      case CREATE_TIME -> {
        // The builder computes the max timestamp from the retained records.
      }
    }
    if (batch.isControl()) {
      builder.control();
    }
    if (setDeleteHorizon) {
      builder.deleteHorizon(deleteHorizonMs);
    } else if (batch.hasDeleteHorizon()) {
      builder.deleteHorizon(batch.baseTimestamp());
    }
    boolean finished = false;
    try (reader) {
      reader.open(batch);
      for (int i = 0; reader.next(); i++) {
        if (retained.get(i)) {
          builder.retain(reader.record());
        }
      }
      builder.lastOffsetDelta(batch.lastOffsetDelta()).finish();
      finished = true;
    } finally {
      if (!finished) {
        builder.abandon();
      }
    }
  }

  private static Compression codecOf(RecordBatch batch) {
    @Nullable Compression codec = batch.compression();
    if (codec == null) {
      throw new IllegalStateException(
          "Batch passed validation but has an unknown compression codec");
    }
    return codec;
  }
}
