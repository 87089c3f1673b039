package io.castellan.server.kafka.coordinator;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.netty.buffer.ByteBuf;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** The coordinator runtime's access to the partitions of an internal topic. Thread-safe. */
public interface CoordinatorLog {

  /** Receives the batches of a partition's log. */
  interface BatchSink {
    /**
     * Receives complete batches, in order.
     *
     * @param batches valid only during the call
     * @throws InvalidRecordException if a batch is corrupt, which stops the read
     */
    void onBatches(ByteBuf batches) throws InvalidRecordException;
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

  /** Also runs {@code whenWritten} if the batch is in the local log before it is committed. */
  default void append(
      int partition,
      int leaderEpoch,
      ByteBuf batch,
      Runnable whenWritten,
      BiConsumer<ErrorCode, Long> whenCommitted) {
    append(partition, leaderEpoch, batch, whenCommitted);
  }

  /**
   * Reads the log from its start up to the end that it has at the time of the call. Blocks the
   * calling thread on disk I/O.
   *
   * @return {@code NONE}, or the error that stopped the read, which is {@code CORRUPT_MESSAGE} if
   *     it takes an operator to repair the log
   */
  ErrorCode read(int partition, BatchSink sink);

  /**
   * Waits until the whole ISR has the log up to its current end, so that the next leader has it
   * too.
   *
   * @param onReplicated receives {@code NONE} or an error, on any thread
   */
  void awaitReplication(int partition, Consumer<ErrorCode> onReplicated);

  /** Runs a task, on any thread, once a new leader has fetched what it lost in a crash. */
  default void whenRecovered(int partition, Runnable task) {
    task.run();
  }

  /** Returns true if a crash may have removed the latest records of the partition for good. */
  default boolean mayHaveLostTail(int partition) {
    return false;
  }
}
