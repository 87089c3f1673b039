package io.castellan.server.kafka.coordinator;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.ControlRecord;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.Record;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.kafka.protocol.record.RecordReader;
import io.castellan.kafka.protocol.record.Records;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory coordinator log that can be compacted at any time. Appends are stored immediately
 * and acknowledged in order when the test requests it.
 */
public final class InMemoryCompactedCoordinatorLog implements CoordinatorLog {

  /**
   * A record or a transaction marker.
   *
   * @param producerId -1 for a non-transactional record
   * @param markerType null for a data record
   */
  private record Entry(
      long offset,
      long producerId,
      ControlRecord.@Nullable Type markerType,
      Bytes key,
      byte @Nullable [] value) {}

  private final List<Entry> entries = new ArrayList<>();
  private final ArrayDeque<Runnable> unacknowledged = new ArrayDeque<>();
  private long nextOffset;

  /** The error with which the next append fails; {@code NONE} to let it succeed. */
  public ErrorCode nextAppendError = ErrorCode.NONE;

  @Override
  public void append(
      int partition, int leaderEpoch, ByteBuf batch, BiConsumer<ErrorCode, Long> whenCommitted) {
    ErrorCode outcome = nextAppendError;
    nextAppendError = ErrorCode.NONE;
    long baseOffset = outcome == ErrorCode.NONE ? nextOffset : -1;
    if (outcome == ErrorCode.NONE) {
      store(batch);
    }
    batch.release();
    unacknowledged.add(() -> whenCommitted.accept(outcome, baseOffset));
  }

  private void store(ByteBuf batches) {
    try (RecordReader reader = new RecordReader(RecordReader.Depth.WHOLE, 1 << 20)) {
      Records records = new Records().wrap(batches);
      while (records.next()) {
        RecordBatch batch = records.batch();
        reader.open(batch);
        while (reader.next()) {
          Record record = reader.record();
          ByteBuf value = record.value();
          entries.add(
              new Entry(
                  nextOffset++,
                  batch.isTransactional() ? batch.producerId() : -1,
                  null,
                  Bytes.copyOf(record.key() == null ? Unpooled.EMPTY_BUFFER : record.key()),
                  value == null ? null : ByteBufUtil.getBytes(value)));
        }
      }
    } catch (InvalidRecordException e) {
      throw new AssertionError(e);
    }
  }

  /**
   * Appends a transaction marker.
   *
   * @param whenWritten receives the marker's offset when it is acknowledged
   */
  public void endTransaction(long producerId, boolean committed, Consumer<Long> whenWritten) {
    long offset = nextOffset++;
    ControlRecord.Type type = committed ? ControlRecord.Type.COMMIT : ControlRecord.Type.ABORT;
    entries.add(new Entry(offset, producerId, type, Bytes.EMPTY, null));
    unacknowledged.add(() -> whenWritten.accept(offset));
  }

  /** Acknowledges the oldest unacknowledged append and returns whether there was one. */
  public boolean acknowledge() {
    Runnable first = unacknowledged.poll();
    if (first != null) {
      first.run();
    }
    return first != null;
  }

  /** Returns whether all appends are acknowledged. */
  public boolean isIdle() {
    return unacknowledged.isEmpty();
  }

  /**
   * Compacts the log up to the last stable offset, keeping the latest committed record of each key.
   */
  public void compact() {
    Map<Long, ControlRecord.Type> markerTypes = new HashMap<>();
    Set<Long> aborted = new HashSet<>();
    long stableOffset = nextOffset;
    for (int i = entries.size() - 1; i >= 0; i--) {
      Entry entry = entries.get(i);
      if (entry.markerType != null) {
        markerTypes.put(entry.producerId, entry.markerType);
      } else if (entry.producerId >= 0) {
        ControlRecord.Type markerType = markerTypes.get(entry.producerId);
        if (markerType == null) {
          stableOffset = entry.offset;
        } else if (markerType == ControlRecord.Type.ABORT) {
          aborted.add(entry.offset);
        }
      }
    }
    Map<Bytes, Long> latestOffsets = new HashMap<>();
    long end = stableOffset;
    entries.removeIf(entry -> aborted.contains(entry.offset) && entry.offset < end);
    for (Entry entry : entries) {
      if (entry.markerType == null && entry.offset < end) {
        latestOffsets.put(entry.key, entry.offset);
      }
    }
    entries.removeIf(entry ->
        entry.markerType == null
            && entry.offset < end
            && (entry.value == null || latestOffsets.getOrDefault(entry.key, -1L) != entry.offset));
  }

  /** Loads the log into an empty shard. */
  public void load(CoordinatorShard shard) {
    CoordinatorLoader loader =
        new CoordinatorLoader(new LenientReplayer("", 0, shard, new LongAdder()));
    read(0, loader);
    shard.onLoaded(0, loader.openTransactions(), 1, new CoordinatorResult());
  }

  @Override
  public ErrorCode read(int partition, BatchSink sink) {
    for (Entry entry : entries) {
      ByteBuf batch = Unpooled.buffer();
      RecordBatchBuilder builder = new RecordBatchBuilder(batch).baseOffset(entry.offset);
      if (entry.producerId >= 0) {
        builder.producer(entry.producerId, (short) 0, -1, true);
      }
      if (entry.markerType == null) {
        builder.append(1, entry.key.toByteArray(), entry.value).finish();
      } else {
        builder.marker(1, new ControlRecord(entry.markerType, 0)).finish();
      }
      try {
        sink.onBatches(batch);
      } catch (InvalidRecordException e) {
        throw new AssertionError(e);
      }
    }
    return ErrorCode.NONE;
  }

  @Override
  public void awaitReplication(int partition, Consumer<ErrorCode> onReplicated) {
    onReplicated.accept(ErrorCode.NONE);
  }
}
