package io.castellan.server.kafka.coordinator;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.server.kafka.log.FetchIsolation;
import io.castellan.server.kafka.log.LogReadResult;
import io.castellan.server.kafka.log.LogSegmentSlice;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.log.producer.AppendOrigin;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.partition.PartitionAppendRequest;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.storage.StorageException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/** The coordinator log backed by this broker's partitions of an internal topic. */
public final class LocalCoordinatorLog implements CoordinatorLog {
  /**
   * The upper limit on one log read. Larger reads are no faster and increase heap usage during
   * startup.
   */
  private static final int MAX_READ_BYTES = 1024 * 1024;

  /**
   * The size of each file read. The JVM keeps an off-heap buffer of this size for each reading
   * thread.
   */
  private static final int READ_CHUNK_BYTES = 256 * 1024;

  private final String topic;
  private final HostedPartitionRegistry partitions;
  private final short acks;
  private final int timeoutMs;
  private final int loadBufferBytes;

  /**
   * Creates the log of an internal topic.
   *
   * @param acks the required acks, {@code offsets.commit.required.acks}
   * @param timeoutMs the append timeout, {@code offsets.commit.timeout.ms}
   * @param loadBufferBytes the maximum size of one read, {@code offsets.load.buffer.size}
   */
  public LocalCoordinatorLog(
      String topic,
      HostedPartitionRegistry partitions,
      short acks,
      int timeoutMs,
      int loadBufferBytes) {
    this.topic = topic;
    this.partitions = partitions;
    this.acks = acks;
    this.timeoutMs = timeoutMs;
    this.loadBufferBytes = Math.min(loadBufferBytes, MAX_READ_BYTES);
  }

  @Override
  public void append(
      int partition, int leaderEpoch, ByteBuf batch, BiConsumer<ErrorCode, Long> whenCommitted) {
    append(partition, leaderEpoch, batch, () -> {}, whenCommitted);
  }

  @Override
  public void append(
      int partition,
      int leaderEpoch,
      ByteBuf batch,
      Runnable whenWritten,
      BiConsumer<ErrorCode, Long> whenCommitted) {
    PartitionHandle handle = partitions.find(topic, partition);
    if (handle == null) {
      batch.release();
      whenCommitted.accept(ErrorCode.NOT_LEADER_OR_FOLLOWER, -1L);
      return;
    }
    handle.appendInline(
        new PartitionAppendRequest(
            batch,
            AppendOrigin.COORDINATOR,
            acks,
            timeoutMs,
            leaderEpoch,
            null,
            whenWritten,
            result -> {
              batch.release();
              whenCommitted.accept(result.error(), result.firstOffset());
            }));
  }

  @Override
  public ErrorCode read(int partition, BatchSink sink) {
    PartitionHandle handle = partitions.find(topic, partition);
    if (handle == null) {
      return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    }
    LogView view = handle.view();
    ByteBuf buffer = Unpooled.buffer();
    try {
      long offset = view.logStartOffset();
      long end = view.maxReadOffset(FetchIsolation.LOG_END);
      while (offset < end) {
        LogReadResult read = view.read(offset, loadBufferBytes, FetchIsolation.LOG_END, true);
        if (read.error() != ErrorCode.NONE) {
          return read.error();
        }
        LogSegmentSlice slice = read.slice();
        if (slice == null) {
          // There is nothing more to read, because compaction removed the remaining records.
          return ErrorCode.NONE;
        }
        Path file = slice.path();
        long next = readBatches(slice, buffer.clear(), offset, sink);
        // Check that the next offset advances and stays within the log, because a corrupt batch
        // header can hold any last offset.
        if (next <= offset || (next > end && next > handle.view().logEndOffset())) {
          throw StorageException.corrupt(
              file,
              "Corrupt batch at offset "
                  + offset
                  + ": the next offset, "
                  + next
                  + (next <= offset ? ", does not advance" : ", is beyond the log end offset"));
        }
        offset = next;
      }
      return ErrorCode.NONE;
    } catch (StorageException e) {
      return handle.onReadFailure(view, e);
    } finally {
      buffer.release();
    }
  }

  @Override
  public void awaitReplication(int partition, Consumer<ErrorCode> onReplicated) {
    PartitionHandle handle = partitions.find(topic, partition);
    if (handle == null) {
      onReplicated.accept(ErrorCode.NOT_LEADER_OR_FOLLOWER);
      return;
    }
    handle.awaitReplicas(
        timeoutMs,
        error -> {
          if (error == ErrorCode.REQUEST_TIMED_OUT) {
            awaitReplication(partition, onReplicated);
          } else {
            onReplicated.accept(error);
          }
        });
  }

  @Override
  public void whenRecovered(int partition, Runnable task) {
    PartitionHandle handle = partitions.find(topic, partition);
    if (handle == null) {
      task.run();
    } else {
      handle.whenRecovered(task);
    }
  }

  @Override
  public boolean mayHaveLostTail(int partition) {
    PartitionHandle handle = partitions.find(topic, partition);
    return handle != null && handle.mayHaveLostTail();
  }

  /**
   * Passes each complete record batch in a log segment slice to {@code sink}, and returns the
   * offset that follows the last of these batches.
   */
  private static long readBatches(
      LogSegmentSlice slice, ByteBuf buffer, long offset, BatchSink sink) {
    try {
      int size = slice.sizeInBytes();
      buffer.ensureWritable(size);
      for (int from = 0; from < size; from += READ_CHUNK_BYTES) {
        slice.readInto(buffer, from, Math.min(READ_CHUNK_BYTES, size - from));
      }
      Records records = new Records().wrap(buffer);
      long next = offset;
      int wholeBytes = 0;
      while (records.next()) {
        next = records.lastOffset() + 1;
        wholeBytes = records.position() + records.sizeInBytes();
      }
      sink.onBatches(buffer.writerIndex(wholeBytes));
      return next;
    } catch (IOException e) {
      throw StorageException.failed("read", slice.path(), e);
    } catch (InvalidRecordException e) {
      throw StorageException.corrupt(slice.path(), String.valueOf(e.getMessage()));
    } finally {
      slice.release();
    }
  }
}
