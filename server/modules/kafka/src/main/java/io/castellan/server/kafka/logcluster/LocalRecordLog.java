package io.castellan.server.kafka.logcluster;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.Record;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.kafka.protocol.record.RecordHeader;
import io.castellan.kafka.protocol.record.RecordReader;
import io.castellan.kafka.protocol.record.Records;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.FetchIsolation;
import io.castellan.server.kafka.log.LogReadResult;
import io.castellan.server.kafka.log.LogSegmentSlice;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.log.RecordCopies;
import io.castellan.server.kafka.log.producer.AppendOrigin;
import io.castellan.server.kafka.log.segment.LogSegment;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.partition.PartitionAppendRequest;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.kafka.partition.PartitionRole;
import io.castellan.server.logs.LogCluster;
import io.castellan.server.logs.RecordLog;
import io.castellan.server.logs.ReplicaSnapshots;
import io.castellan.server.storage.StorageException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.PooledByteBufAllocator;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A partition's replica on this broker. It is looked up for each call, as it may come and go. */
final class LocalRecordLog implements RecordLog {
  private static final Logger log = LoggerFactory.getLogger(LocalRecordLog.class);

  /** An upper bound on a record's size without its key and value. */
  private static final int RECORD_OVERHEAD = 32;

  /** A larger batch is checked and written by the storage lane's thread, never by the caller's. */
  private static final int MAX_INLINE_BYTES = 1 << 20;

  private static final int MIN_ROLL_BYTES = 1 << 20;

  private final TopicPartition partition;
  private final HostedPartitionRegistry partitions;
  private final Executor fallbackReader;
  private final LongSupplier wallClockMs;

  LocalRecordLog(
      TopicPartition partition,
      HostedPartitionRegistry partitions,
      Executor fallbackReader,
      LongSupplier wallClockMs) {
    this.partition = partition;
    this.partitions = partitions;
    this.fallbackReader = fallbackReader;
    this.wallClockMs = wallClockMs;
  }

  @Override
  public @Nullable State state() {
    PartitionHandle handle = partitions.find(partition);
    if (handle == null) {
      return null;
    }
    PartitionRole role = handle.role();
    LogView view = handle.view();
    return role.error() == ErrorCode.KAFKA_STORAGE_ERROR
        ? null
        : new State(
            role.isLeader() ? role.leaderEpoch() : FOLLOWER,
            view.logStartOffset(),
            view.highWatermark(),
            view.logEndOffset());
  }

  @Override
  public void append(int leaderEpoch, List<Entry> entries, Consumer<Boolean> whenDone) {
    PartitionHandle handle = partitions.find(partition);
    ByteBuf batch = handle == null || leaderEpoch < 0 ? null : encode(entries);
    if (handle == null || batch == null) {
      whenDone.accept(false);
      return;
    }
    // The buffer is freed once it is written, so appends that wait for a follower hold no memory.
    Runnable release =
        new Runnable() {
          private boolean released;

          @Override
          public void run() {
            if (!released) {
              released = true;
              batch.release();
            }
          }
        };
    PartitionAppendRequest append =
        new PartitionAppendRequest(
            batch,
            AppendOrigin.RECORD_LOG,
            PartitionAppendRequest.ACKS_ALL,
            Integer.MAX_VALUE,
            leaderEpoch,
            null,
            release,
            result -> {
              release.run();
              if (result.error() != ErrorCode.NONE) {
                log.debug("Append failed partition={} reason={}", partition, result.message());
              }
              whenDone.accept(result.error() == ErrorCode.NONE);
            });
    if (batch.readableBytes() <= MAX_INLINE_BYTES) {
      handle.appendInline(append);
    } else {
      handle.appendOnLaneThread(append);
    }
  }

  /** Returns the entries as a batch, or null if there is no memory for it. */
  private @Nullable ByteBuf encode(List<Entry> entries) {
    long first = entries.get(0).offset();
    int bytes = RecordBatch.HEADER_SIZE;
    for (Entry entry : entries) {
      bytes = Math.addExact(bytes, RECORD_OVERHEAD + length(entry.key()) + length(entry.value()));
      for (RecordHeader header : RecordCopies.headers(entry)) {
        bytes = Math.addExact(bytes, RECORD_OVERHEAD + length(header.value()));
      }
    }
    ByteBuf batch;
    try {
      batch = PooledByteBufAllocator.DEFAULT.directBuffer(bytes);
    } catch (OutOfMemoryError e) {
      log.error(
          "Not enough direct memory for an append; raise -XX:MaxDirectMemorySize partition={}"
              + " bytes={}",
          partition,
          bytes);
      return null;
    }
    RecordBatchBuilder builder = new RecordBatchBuilder(batch).baseOffset(first);
    long nowMs = wallClockMs.getAsLong();
    for (Entry entry : entries) {
      builder.append(nowMs, entry.key(), entry.value(), RecordCopies.headers(entry));
    }
    builder.finish();
    return batch;
  }

  private static int length(byte @Nullable [] bytes) {
    return bytes == null ? 0 : bytes.length;
  }

  @Override
  public List<Entry> read(long offset, long endOffset, int maxBytes) throws IOException {
    PartitionHandle handle = partitions.find(partition);
    if (handle == null) {
      throw new IOException("This broker has no replica of " + partition);
    }
    List<Entry> entries = new ArrayList<>();
    try {
      // Compaction can leave batches that have no record at or after the offset.
      for (long next = offset; entries.isEmpty() && next < endOffset; ) {
        LogReadResult read = handle.view().read(next, maxBytes, FetchIsolation.LOG_END, true);
        if (read.error() != ErrorCode.NONE) {
          throw new IOException(
              "Cannot read " + partition + " at offset " + next + ": " + read.error());
        }
        LogSegmentSlice slice = read.slice();
        if (slice == null) {
          break;
        }
        next = decode(slice, next, endOffset, entries);
      }
    } catch (InvalidRecordException | StorageException e) {
      if (!handle.checkForDamage(offset)) {
        handle.onReadFailure();
      }
      throw new IOException(
          "Cannot read " + partition + " at offset " + offset + ": " + e.getMessage(), e);
    }
    if (handle.isIncomplete()) {
      throw new IOException(partition + " has lost records, and waits for another replica's");
    }
    // A damaged length or offset fails no checksum. It looks like a gap.
    int consecutive = 0;
    while (consecutive < entries.size()
        && entries.get(consecutive).offset() == offset + consecutive) {
      consecutive++;
    }
    if ((entries.isEmpty() ? offset < endOffset : consecutive < entries.size())
        && handle.checkForDamage(offset + consecutive)) {
      throw new IOException(partition + " is damaged at offset " + (offset + consecutive));
    }
    return entries;
  }

  /** Adds a slice's records in a range, releases it, and returns the offset that follows them. */
  private long decode(LogSegmentSlice slice, long offset, long endOffset, List<Entry> entries)
      throws IOException, InvalidRecordException {
    try (ReadBuffer memory = new ReadBuffer(slice.sizeInBytes());
        RecordReader reader = new RecordReader(RecordReader.Depth.WHOLE, Integer.MAX_VALUE)) {
      ByteBuf buffer = memory.bytes;
      slice.readInto(buffer, 0, slice.sizeInBytes());
      long next = offset;
      for (Records batches = new Records().wrap(buffer); next < endOffset && batches.next(); ) {
        batches.ensureValid();
        if (next > offset
            && batches.baseOffset() != next
            && LogCluster.isDense(partition.topic())) {
          break; // The next read begins at the damage, and reports it.
        }
        for (reader.open(batches.batch()); reader.next(); ) {
          Record record = reader.record();
          if (record.offset() >= offset && record.offset() < endOffset) {
            entries.add(new Entry(record.offset(), copy(record.key()), copy(record.value())));
          }
        }
        next = batches.lastOffset() + 1;
      }
      if (next <= offset) {
        throw new InvalidRecordException(
            InvalidRecordException.Kind.CORRUPT, 0, "no batch has the offset");
      }
      return next;
    } finally {
      slice.release();
    }
  }

  private static byte @Nullable [] copy(@Nullable ByteBuf bytes) {
    return bytes == null ? null : ByteBufUtil.getBytes(bytes);
  }

  @Override
  public CompletableFuture<Boolean> reportLoss(int leaderEpoch) {
    PartitionHandle handle = partitions.find(partition);
    return handle == null
        ? CompletableFuture.completedFuture(false)
        : handle.reportLoss(leaderEpoch);
  }

  @Override
  public Executor reader() {
    return task -> {
      PartitionHandle handle = partitions.find(partition);
      (handle == null ? fallbackReader : handle.diskReadExecutor()).execute(task);
    };
  }

  @Override
  public ReplicaSnapshots snapshots() {
    return new ReplicaSnapshotFile(partition, partitions);
  }

  @Override
  public int epochAt(long offset) {
    PartitionHandle handle = partitions.find(partition);
    return handle == null ? FOLLOWER : handle.view().leaderEpochForOffset(offset);
  }

  @Override
  public void roll() {
    PartitionHandle handle = partitions.find(partition);
    if (handle != null) {
      LogSegment[] segments = handle.view().segments();
      if (segments[segments.length - 1].sizeInBytes() >= MIN_ROLL_BYTES) {
        handle.roll();
      }
    }
  }

  @Override
  public void flush() {
    PartitionHandle handle = partitions.find(partition);
    if (handle != null) {
      handle.flush();
    }
  }

  @Override
  public void deleteBefore(long offset) {
    PartitionHandle handle = partitions.find(partition);
    if (handle != null && offset > handle.view().logStartOffset()) {
      handle.deleteRecords(offset, 0, (error, lowWatermark) -> {});
    }
  }
}
