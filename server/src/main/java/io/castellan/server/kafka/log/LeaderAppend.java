package io.castellan.server.kafka.log;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.kafka.protocol.record.TimestampType;
import io.castellan.server.storage.NativeLibraryException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import org.jspecify.annotations.Nullable;

/**
 * Appends records from a producer or coordinator on the leader. It validates the batch, rewrites it
 * if necessary, checks the producer sequence, and assigns offsets, leader epoch and timestamp in
 * place. Owned by the partition's lane.
 */
final class LeaderAppend {
  /**
   * The parameters of one append.
   *
   * @param guard the verification guard of a client's transactional batch, or null if the
   *     transaction needs no verification
   * @param leaderEpoch this broker's current leader epoch
   */
  record Terms(
      LogConfig config,
      AppendOrigin origin,
      @Nullable TxnGuard guard,
      int leaderEpoch,
      long logStartOffset,
      long logEndOffset,
      long nowMs) {}

  /** Receives validated batches for writing. */
  interface Writer {
    /**
     * Retains the batches until they are written with the next group write.
     *
     * @param nextOffset the offset after the last batch
     * @param largest the largest timestamp in the batches, with its offset
     */
    void stage(ByteBuf batches, long nextOffset, TimestampOffset largest, long nowMs);
  }

  private final ProducerStates producers;
  private final TxnGuards guards;
  private final Writer writer;
  private final Records records = new Records();

  LeaderAppend(ProducerStates producers, TxnGuards guards, Writer writer) {
    this.producers = producers;
    this.guards = guards;
    this.writer = writer;
  }

  /** Appends the readable bytes of a buffer; see {@link PartitionLog#append}. */
  AppendResult run(ByteBuf buffer, Terms terms) {
    try {
      return validateAndAppend(buffer, terms);
    } catch (NativeLibraryException e) {
      return AppendResult.refused(
          ErrorCode.UNSUPPORTED_COMPRESSION_TYPE,
          String.valueOf(e.getMessage()),
          terms.logStartOffset);
    }
  }

  private AppendResult validateAndAppend(ByteBuf buffer, Terms terms) {
    BatchValidator.Verdict verdict =
        BatchValidator.ofThread().judge(buffer, terms.origin, terms.config, terms.nowMs);
    if (verdict.error() != ErrorCode.NONE) {
      return AppendResult.refused(
          verdict.error(),
          String.valueOf(verdict.message()),
          verdict.recordErrors(),
          terms.logStartOffset);
    }
    if (verdict.rewriteTo() == null || verdict.batchCount() > 1) {
      return append(
          buffer.slice(buffer.readerIndex(), verdict.validBytes()), verdict.maxTimestamp(), terms);
    }
    ByteBuf anew = ByteBufAllocator.DEFAULT.directBuffer();
    try {
      AppendResult refused = writeAnew(buffer, anew, verdict, verdict.rewriteTo(), terms);
      return refused == null ? append(anew, verdict.maxTimestamp(), terms) : refused;
    } finally {
      anew.release();
    }
  }

  /** Rewrites the batch with the target codec. Returns the rejection, or null on success. */
  private static @Nullable AppendResult writeAnew(
      ByteBuf buffer,
      ByteBuf anew,
      BatchValidator.Verdict verdict,
      Compression codec,
      Terms terms) {
    int bytes = verdict.validBytes();
    try {
      anew.ensureWritable(bytes * 2);
      BatchRewriter.rewrite(buffer.slice(buffer.readerIndex(), bytes), anew, codec, terms.config);
    } catch (InvalidRecordException e) {
      return AppendResult.refused(
          ErrorCode.INVALID_RECORD, String.valueOf(e.getMessage()), terms.logStartOffset);
    } catch (OutOfMemoryError takenByOthers) {
      return AppendResult.refused(
          ErrorCode.KAFKA_STORAGE_ERROR, // a retriable error for clients
          "Not enough memory to recompress " + bytes + " bytes as " + codec.codecName(),
          terms.logStartOffset);
    }
    int maxMessageBytes = terms.config.maxMessageBytes();
    return anew.readableBytes() <= maxMessageBytes
        ? null
        : AppendResult.refused(
            ErrorCode.MESSAGE_TOO_LARGE,
            "batch size after recompression as "
                + codec.codecName()
                + ": "
                + anew.readableBytes()
                + " (expected: <= "
                + maxMessageBytes
                + ")",
            terms.logStartOffset);
  }

  private AppendResult append(ByteBuf batches, long maxTimestamp, Terms terms) {
    int bytes = batches.readableBytes();
    if (bytes > terms.config.segmentBytes()) {
      return AppendResult.refused(
          ErrorCode.RECORD_LIST_TOO_LARGE,
          "append size: "
              + bytes
              + " (expected: <= segment.bytes "
              + terms.config.segmentBytes()
              + ")",
          terms.logStartOffset);
    }
    long offset = terms.logEndOffset;
    TimestampOffset largest = TimestampOffset.NONE;
    try {
      for (records.wrap(batches); records.next(); ) {
        RecordBatch batch = records.batch();
        if (batch.hasProducerId()) {
          if (terms.origin == AppendOrigin.CLIENT) {
            ProducerState.Batch earlier = producers.duplicateOf(batch);
            if (earlier != null) {
              return duplicate(earlier, terms);
            }
          }
          ProducerStates.Refusal refusal = producers.check(batch, offset, terms.origin);
          if (batch.isTransactional()) {
            refusal =
                refusal == null
                    ? checkTransaction(batch, terms)
                    : guards.tooEarly(batch, terms.guard, refusal);
          }
          if (refusal != null) {
            return AppendResult.refused(refusal.error(), refusal.message(), terms.logStartOffset);
          }
        }
        assign(batch, offset, maxTimestamp, terms);
        offset = batch.nextOffset();
        if (batch.maxTimestamp() > largest.timestamp()) {
          largest = new TimestampOffset(batch.maxTimestamp(), offset - 1);
        }
      }
    } catch (InvalidRecordException e) {
      return AppendResult.refused(
          ErrorCode.INVALID_RECORD, String.valueOf(e.getMessage()), terms.logStartOffset);
    }
    writer.stage(batches, offset, largest, terms.nowMs);
    return AppendResult.appended(
        terms.logEndOffset,
        offset - 1,
        terms.config.isLogAppendTime() ? terms.nowMs : RecordBatch.NO_TIMESTAMP,
        terms.logStartOffset);
  }

  /**
   * Verifies a batch that starts a transaction on this partition and tracks markers. Batches within
   * an open transaction pass unchecked.
   */
  private ProducerStates.@Nullable Refusal checkTransaction(RecordBatch batch, Terms terms) {
    if (batch.isControl()) {
      guards.onMarker(batch, terms.origin);
      return null;
    }
    ProducerStates.Refusal refusal =
        terms.guard == null || producers.isInTransaction(batch)
            ? null
            : guards.check(batch, terms.guard, terms.nowMs);
    if (refusal == null) {
      guards.taken(batch.producerId(), terms.guard);
    }
    return refusal;
  }

  private static void assign(RecordBatch batch, long offset, long maxTimestamp, Terms terms) {
    batch.setBaseOffset(offset);
    batch.setPartitionLeaderEpoch(terms.leaderEpoch);
    if (terms.config.isLogAppendTime()) {
      batch.setMaxTimestamp(TimestampType.LOG_APPEND_TIME, terms.nowMs);
    } else if (terms.origin == AppendOrigin.CLIENT) {
      batch.setMaxTimestamp(TimestampType.CREATE_TIME, maxTimestamp);
    }
  }

  /** Returns the result of the original append, reconstructed from the producer state. */
  private static AppendResult duplicate(ProducerState.Batch earlier, Terms terms) {
    long appendTime =
        terms.config.isLogAppendTime() ? earlier.timestamp() : RecordBatch.NO_TIMESTAMP;
    return AppendResult.duplicate(
        earlier.firstOffset(), earlier.lastOffset(), appendTime, terms.logStartOffset);
  }
}
