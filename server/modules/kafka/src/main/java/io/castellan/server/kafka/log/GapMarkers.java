package io.castellan.server.kafka.log;

import io.castellan.kafka.protocol.record.ControlRecord;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.server.kafka.log.producer.ActiveProducer;
import io.castellan.server.kafka.log.producer.ProducerStateEntry;
import io.castellan.server.kafka.log.producer.ProducerStateManager;
import io.castellan.server.kafka.log.segment.AbortedTxn;
import io.castellan.server.kafka.log.segment.LogSegment;
import io.castellan.server.kafka.log.segment.LogSegmentRepairer;
import io.castellan.server.kafka.log.segment.SegmentBatchHeaderCursor;
import io.castellan.server.kafka.log.segment.SegmentFileMissingException;
import io.castellan.server.storage.StorageException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Recreates the transaction markers that were in a lost part of a segment. Without its abort
 * marker, consumers skip a producer's later records, and a rebuilt index lets its next commit make
 * the aborted ones visible. Runs on the log's lane.
 *
 * <p>The transaction indexes list every abort with its offset. A transaction that is neither listed
 * nor still open was committed. The markers have no timestamp, because theirs is unknown.
 */
final class GapMarkers implements LogSegmentRepairer.GapFiller {
  private record Marker(long producerId, ControlRecord.Type type) {}

  private final PartitionLog log;
  private final LogSegment[] segments;
  private final int segmentIndex;
  private final LogSegment segment;

  /** The producer state at the gap; null until there is one. */
  private @Nullable ProducerStateManager replayed;

  GapMarkers(PartitionLog log, LogSegment[] segments, LogSegment segment) {
    this.log = log;
    this.segments = segments;
    this.segmentIndex = List.of(segments).indexOf(segment);
    this.segment = segment;
  }

  /** Returns true if a transaction of an earlier segment is open where this one starts. */
  boolean startsInTransaction() {
    return segmentIndex > 0
        && replayed().all().stream().anyMatch(producer -> producer.txnFirstOffset >= 0);
  }

  private ProducerStateManager replayed() {
    if (replayed == null) {
      replayed = new ProducerStateManager(log.topicPartition().toString());
      new ProducerStateRebuilder(log.directory(), segments)
          .rebuild(replayed, 0, segment.baseOffset());
    }
    return replayed;
  }

  @Override
  public ByteBuf fillAfter(List<LogSegmentRepairer.Range> ranges, int index) {
    LogSegmentRepairer.Range range = ranges.get(index);
    ByteBuf batches = Unpooled.buffer();
    if (index == ranges.size() - 1 && range.endOffset() == range.nextOffset()) {
      return batches;
    }
    ProducerStateManager producers = replayed();
    try {
      if (range.until() > range.from()) {
        for (var cursor = segment.cursor(range.from(), range.until()); cursor.next(); ) {
          ProducerStateRebuilder.apply(cursor, producers);
          producers.onHighWatermark(Long.MAX_VALUE);
        }
      }
      for (Map.Entry<Long, Marker> lost : lostMarkers(ranges, index).entrySet()) {
        write(lost.getKey(), lost.getValue(), batches);
      }
    } catch (InvalidRecordException e) {
      throw StorageException.corrupt(segment.path(), e.position(), String.valueOf(e.getMessage()));
    }
    return batches;
  }

  private Map<Long, Marker> lostMarkers(List<LogSegmentRepairer.Range> ranges, int index) {
    LogSegmentRepairer.Range range = ranges.get(index);
    Map<Long, Marker> markers = new TreeMap<>();
    for (AbortedTxn txn : segment.txnIndex().all()) {
      if (txn.lastOffset() >= range.endOffset() && txn.lastOffset() < range.nextOffset()) {
        markers.put(txn.lastOffset(), new Marker(txn.producerId(), ControlRecord.Type.ABORT));
      }
    }
    List<Long> committed =
        replayed().all().stream()
            .filter(this::wasCommitted)
            .map(producer -> producer.producerId)
            .toList();
    long offset = range.endOffset();
    for (long producerId : committed) {
      // A commit marker that is still in the log will do, unless an abort marker precedes it.
      if (markers.containsValue(new Marker(producerId, ControlRecord.Type.ABORT))
          || nextMarker(producerId, ranges.subList(index + 1, ranges.size()))
              != ControlRecord.Type.COMMIT) {
        while (markers.containsKey(offset)) {
          offset++;
        }
        if (offset < range.nextOffset()) {
          markers.put(offset, new Marker(producerId, ControlRecord.Type.COMMIT));
        }
      }
    }
    return markers;
  }

  private boolean wasCommitted(ProducerStateEntry producer) {
    long first = producer.txnFirstOffset;
    ActiveProducer open = log.openTransaction(producer.producerId);
    return first >= 0
        && (open == null || open.txnFirstOffset() > first)
        && Arrays.stream(segments, segmentIndex, segments.length)
            .flatMap(later -> later.txnIndex().all().stream())
            .noneMatch(txn ->
                txn.producerId() == producer.producerId
                    && txn.firstOffset() <= first
                    && first <= txn.lastOffset());
  }

  /** Returns the type of the producer's first marker after the gap, or null if none can be read. */
  private ControlRecord.@Nullable Type nextMarker(
      long producerId, List<LogSegmentRepairer.Range> rest) {
    ControlRecord.Type type = null;
    try {
      for (int i = 0; type == null && i < rest.size(); i++) {
        type = firstMarker(producerId, segment.cursor(rest.get(i).from(), rest.get(i).until()));
      }
      for (int i = segmentIndex + 1; type == null && i < segments.length; i++) {
        type = firstMarker(producerId, segments[i].cursor(0, segments[i].sizeInBytes()));
      }
      return type;
    } catch (InvalidRecordException | SegmentFileMissingException e) {
      return null;
    }
  }

  private static ControlRecord.@Nullable Type firstMarker(
      long producerId, SegmentBatchHeaderCursor cursor) throws InvalidRecordException {
    while (cursor.next()) {
      if (cursor.isControlBatch() && cursor.batch().producerId() == producerId) {
        ControlRecord marker = ControlRecord.of(new RecordBatch().wrap(cursor.readBatch(), 0));
        return marker == null ? ControlRecord.Type.OTHER : marker.type();
      }
    }
    return null;
  }

  private void write(long offset, Marker marker, ByteBuf batches) {
    ProducerStateEntry producer = replayed().get(marker.producerId);
    ControlRecord record =
        new ControlRecord(
            marker.type, producer == null ? 0 : Math.max(0, producer.coordinatorEpoch));
    int start = batches.writerIndex();
    new RecordBatchBuilder(batches)
        .baseOffset(offset)
        .producer(
            marker.producerId, producer == null ? 0 : producer.epoch, RecordBatch.NO_SEQUENCE, true)
        .marker(RecordBatch.NO_TIMESTAMP, record)
        .finish();
    RecordBatch batch = new RecordBatch().wrap(batches, start);
    batch.setPartitionLeaderEpoch(log.view().leaderEpochForOffset(offset));
    replayed().apply(batch, record);
  }
}
