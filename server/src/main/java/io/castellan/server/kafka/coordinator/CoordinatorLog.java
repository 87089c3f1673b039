package io.castellan.server.kafka.coordinator;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.server.kafka.log.FetchIsolation;
import io.netty.buffer.ByteBuf;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The coordinator runtime's access to the partitions of an internal topic. Thread-safe. */
public interface CoordinatorLog {

  /** Receives the batches of a partition's log. */
  interface BatchSink {
    /**
     * Receives complete batches, in order.
     *
     * @param batches valid only during the call; empty if compaction removed all the rest
     * @param nextOffset the offset after the last batch
     * @throws InvalidRecordException if a batch is corrupt, which stops the read
     */
    void onBatches(ByteBuf batches, long nextOffset) throws InvalidRecordException;
  }

  /**
   * Appends a batch with acks=all.
   *
   * @param leaderEpoch the epoch in which the shard was loaded; in a later epoch the log may have
   *     records that the shard has not seen
   * @param batch released once it is written
   * @param whenCommitted receives {@code NONE} and the base offset once the batch is committed, or
   *     the error
   */
  void append(
      int partition, int leaderEpoch, ByteBuf batch, BiConsumer<ErrorCode, Long> whenCommitted);

  /**
   * Reads from an offset up to the end that the log has at the time of the call. Blocks the calling
   * thread on disk I/O.
   *
   * @param fromOffset the first offset; raised to the log start offset if necessary
   * @param until the isolation level that determines the end
   * @return {@code NONE}, or the error that stopped the read
   */
  ErrorCode read(int partition, long fromOffset, FetchIsolation until, BatchSink sink);

  /**
   * Waits until the whole ISR has the log up to its current end, so that the next leader has it
   * too.
   *
   * @param onReplicated receives {@code NONE} or an error, on any thread
   */
  void awaitReplication(int partition, Consumer<ErrorCode> onReplicated);

  /**
   * Returns a fingerprint that identifies the log's contents up to an offset, or null if it cannot
   * be determined.
   *
   * @param offset at most the log end offset
   */
  @Nullable CoordinatorLogOffsetAndEpoch prefix(int partition, long offset);

  /**
   * Returns the header of the record batch that contains an offset, or no bytes if it cannot be
   * read. Blocks the calling thread on disk I/O.
   */
  byte[] batchHeader(int partition, long offset);
}
