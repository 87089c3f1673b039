package io.castellan.server.kafka.log;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.kafka.protocol.record.TimestampType;
import io.castellan.server.config.TopicConfig;
import io.castellan.server.kafka.log.producer.AppendOrigin;
import io.castellan.server.kafka.log.producer.ProducerBudget;
import io.castellan.server.kafka.log.producer.ProducerStateEntry;
import io.castellan.server.kafka.log.producer.ProducerStateManager;
import io.castellan.server.kafka.log.producer.TxnVerificationState;
import io.castellan.server.kafka.log.producer.VerificationGuard;
import io.castellan.server.kafka.log.segment.RecordTimestampAndOffset;
import io.castellan.server.storage.NativeLibraryException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import org.jspecify.annotations.Nullable;

/**
 * Appends records from a producer or coordinator on the leader. It validates the batch, rewrites it
 * if necessary, checks the producer sequence, and assigns offsets, leader epoch and timestamp in
 * place. Owned by the partition's lane.
 */
final class LeaderLogAppender {
  /**
   * The parameters of one append.
   *
   * @param guard the verification guard of a client's transactional batch, or null if the
   *     transaction needs no verification
   * @param leaderEpoch this broker's current leader epoch
   */
  record Context(
      TopicConfig config,
      AppendOrigin origin,
      @Nullable VerificationGuard guard,
      int leaderEpoch,
      long logStartOffset,
      long logEndOffset,
      long nowMs) {}

  /**
   * Receives record batches that have passed validation, and queues them for writing to the log.
   */
  interface Writer {
    /**
     * Queues the batches, so that the log can write them to the segment together with other pending
     * appends.
     *
     * @param nextOffset the offset after the last batch
     * @param largest the largest timestamp in the batches, with its offset
     */
    void stage(ByteBuf batches, long nextOffset, RecordTimestampAndOffset largest, long nowMs);
  }

  private final ProducerStateManager producers;
  private final TxnVerificationState guards;
  private final ProducerBudget budget;
  private final Writer writer;
  private final Records records = new Records();

  LeaderLogAppender(
      ProducerStateManager producers,
      TxnVerificationState guards,
      ProducerBudget budget,
      Writer writer) {
    this.budget = budget;
    this.producers = producers;
    this.guards = guards;
    this.writer = writer;
  }

  /** Appends the record batches in a buffer as the leader; see {@link PartitionLog#append}. */
  LogAppendResult appendAsLeader(ByteBuf buffer, Context context) {
    try {
      return validateAndAppend(buffer, context);
    } catch (NativeLibraryException e) {
      return LogAppendResult.rejected(
          ErrorCode.UNSUPPORTED_COMPRESSION_TYPE,
          String.valueOf(e.getMessage()),
          context.logStartOffset);
    }
  }

  private LogAppendResult validateAndAppend(ByteBuf buffer, Context context) {
    if (context.origin == AppendOrigin.RECORD_LOG
        && buffer.getLong(buffer.readerIndex()) != context.logEndOffset) {
      return LogAppendResult.rejected(
          ErrorCode.OFFSET_OUT_OF_RANGE,
          "base offset: "
              + buffer.getLong(buffer.readerIndex())
              + " (expected: "
              + context.logEndOffset
              + ")",
          context.logStartOffset);
    }
    RecordBatchValidator.Result validation =
        RecordBatchValidator.threadLocal()
            .validate(buffer, context.origin, context.config, context.nowMs);
    if (validation.error() != ErrorCode.NONE) {
      return LogAppendResult.rejected(
              validation.error(),
              String.valueOf(validation.message()),
              validation.recordErrors(),
              context.logStartOffset)
          .with(validation.stats());
    }
    if (validation.rewriteTo() == null || validation.batchCount() > 1) {
      return append(
              buffer.slice(buffer.readerIndex(), validation.validBytes()),
              validation.maxTimestamp(),
              context)
          .with(validation.stats());
    }
    ByteBuf rewritten = ByteBufAllocator.DEFAULT.directBuffer();
    try {
      long startNanos = System.nanoTime();
      LogAppendResult rejection =
          rewrite(buffer, rewritten, validation, validation.rewriteTo(), context);
      ValidationStats stats =
          validation.stats().plus(rewritten.readableBytes(), System.nanoTime() - startNanos);
      return (rejection == null ? append(rewritten, validation.maxTimestamp(), context) : rejection)
          .with(stats);
    } finally {
      rewritten.release();
    }
  }

  /** Rewrites the batch with the target codec. Returns the rejection, or null on success. */
  private static @Nullable LogAppendResult rewrite(
      ByteBuf buffer,
      ByteBuf rewritten,
      RecordBatchValidator.Result validation,
      Compression codec,
      Context context) {
    int bytes = validation.validBytes();
    try {
      rewritten.ensureWritable(bytes * 2);
      RecordBatchRewriter.rewrite(
          buffer.slice(buffer.readerIndex(), bytes), rewritten, codec, context.config);
    } catch (InvalidRecordException e) {
      return LogAppendResult.rejected(
          ErrorCode.INVALID_RECORD, String.valueOf(e.getMessage()), context.logStartOffset);
    } catch (OutOfMemoryError e) {
      return LogAppendResult.rejected(
          // Report the lack of memory as KAFKA_STORAGE_ERROR, because producers retry after that
          // error.
          ErrorCode.KAFKA_STORAGE_ERROR,
          "Not enough memory to recompress " + bytes + " bytes as " + codec.codecName(),
          context.logStartOffset);
    }
    int maxMessageBytes = context.config.maxMessageBytes();
    return rewritten.readableBytes() <= maxMessageBytes
        ? null
        : LogAppendResult.rejected(
            ErrorCode.MESSAGE_TOO_LARGE,
            "batch size after recompression as "
                + codec.codecName()
                + ": "
                + rewritten.readableBytes()
                + " (expected: <= "
                + maxMessageBytes
                + ")",
            context.logStartOffset);
  }

  private LogAppendResult append(ByteBuf batches, long maxTimestamp, Context context) {
    int bytes = batches.readableBytes();
    if (bytes > context.config.segmentBytes() && context.origin != AppendOrigin.RECORD_LOG) {
      return LogAppendResult.rejected(
          ErrorCode.RECORD_LIST_TOO_LARGE,
          "append size: "
              + bytes
              + " (expected: <= segment.bytes "
              + context.config.segmentBytes()
              + ")",
          context.logStartOffset);
    }
    long offset = context.logEndOffset;
    RecordTimestampAndOffset largest = RecordTimestampAndOffset.NONE;
    try {
      for (records.wrap(batches); records.next(); ) {
        RecordBatch batch = records.batch();
        if (batch.hasProducerId()) {
          if (context.origin == AppendOrigin.CLIENT) {
            ProducerStateEntry.BatchMetadata original = producers.findDuplicate(batch);
            if (original != null) {
              return duplicate(original, context);
            }
            ProducerStateManager.Rejection refusal = budget.check(batch);
            if (refusal != null) {
              return LogAppendResult.rejected(
                  refusal.error(), refusal.message(), context.logStartOffset);
            }
            producers.beforeClientAppend(batch, context.leaderEpoch, offset, context.nowMs);
          }
          ProducerStateManager.Rejection violation = producers.check(batch, offset, context.origin);
          if (batch.isTransactional()) {
            violation =
                violation == null
                    ? checkTransaction(batch, context)
                    : guards.deferIfOutOfOrder(batch, context.guard, violation);
          }
          if (violation != null) {
            return LogAppendResult.rejected(
                violation.error(), violation.message(), context.logStartOffset);
          }
        }
        assign(batch, offset, maxTimestamp, context);
        offset = batch.nextOffset();
        if (batch.maxTimestamp() > largest.timestamp()) {
          largest = new RecordTimestampAndOffset(batch.maxTimestamp(), offset - 1);
        }
      }
    } catch (InvalidRecordException e) {
      return LogAppendResult.rejected(
          ErrorCode.INVALID_RECORD, String.valueOf(e.getMessage()), context.logStartOffset);
    }
    writer.stage(batches, offset, largest, context.nowMs);
    return LogAppendResult.appended(
        context.logEndOffset,
        offset - 1,
        context.config.logAppendTime() ? context.nowMs : RecordBatch.NO_TIMESTAMP,
        context.logStartOffset);
  }

  /**
   * If a batch would start a transaction on this partition, checks that the coordinator has
   * confirmed that transaction (KIP-890). Batches of an already open transaction are not checked. A
   * transaction marker is not checked either, but it may cancel the producer's pending
   * verifications.
   */
  private ProducerStateManager.@Nullable Rejection checkTransaction(
      RecordBatch batch, Context context) {
    if (batch.isControl()) {
      guards.onMarker(batch, context.origin);
      return null;
    }
    ProducerStateManager.Rejection violation =
        context.guard == null || producers.isInTransaction(batch)
            ? null
            : guards.check(batch, context.guard, context.nowMs);
    if (violation == null) {
      guards.onBatchAccepted(batch.producerId(), context.guard);
    }
    budget.count();
    return violation;
  }

  private static void assign(RecordBatch batch, long offset, long maxTimestamp, Context context) {
    batch.setBaseOffset(offset);
    batch.setPartitionLeaderEpoch(context.leaderEpoch);
    if (context.config.logAppendTime()) {
      batch.setMaxTimestamp(TimestampType.LOG_APPEND_TIME, context.nowMs);
    } else if (context.origin == AppendOrigin.CLIENT) {
      batch.setMaxTimestamp(TimestampType.CREATE_TIME, maxTimestamp);
    }
  }

  /**
   * Returns the result for a duplicate batch: the offsets and append time of the original batch,
   * taken from the producer state.
   */
  private static LogAppendResult duplicate(
      ProducerStateEntry.BatchMetadata original, Context context) {
    long appendTime =
        context.config.logAppendTime() ? original.timestamp() : RecordBatch.NO_TIMESTAMP;
    return LogAppendResult.duplicate(
        original.firstOffset(), original.lastOffset(), appendTime, context.logStartOffset);
  }
}
