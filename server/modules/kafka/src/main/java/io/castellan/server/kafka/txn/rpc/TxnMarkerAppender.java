package io.castellan.server.kafka.txn.rpc;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.ControlRecord;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.server.kafka.log.producer.AppendOrigin;
import io.castellan.server.kafka.partition.PartitionAppendRequest;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.lane.Clock;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.function.Consumer;

/** Appends transaction markers to partitions that this broker leads. Thread-safe. */
public final class TxnMarkerAppender {
  private static final int MARKER_BYTES = 128;

  private final Clock clock;
  private final int timeoutMs;
  private final Listener listener;

  /**
   * A transaction marker for one partition.
   *
   * @param bumpsEpoch whether the marker carries an incremented producer epoch; see {@link
   *     io.castellan.server.kafka.txn.core.TxnMarkers}
   */
  public record Marker(
      long producerId, short epoch, boolean committed, boolean bumpsEpoch, int coordinatorEpoch) {}

  /**
   * A listener for committed and aborted transactions. It is used by components that build their
   * state from a partition's records, such as the group coordinator.
   */
  public interface Listener {
    /**
     * Called when a marker is committed, before the transaction coordinator gets its response. Runs
     * on any thread.
     *
     * @param offset the marker's offset
     * @param committed whether it is a COMMIT marker
     */
    void onMarker(String topic, int partition, long producerId, long offset, boolean committed);
  }

  /**
   * Creates an appender that writes transaction markers to local partitions.
   *
   * @param clock supplies the marker timestamps
   * @param timeoutMs how long to wait for replication, {@code request.timeout.ms}
   * @param listener notified of every marker
   */
  public TxnMarkerAppender(Clock clock, int timeoutMs, Listener listener) {
    this.clock = clock;
    this.timeoutMs = timeoutMs;
    this.listener = listener;
  }

  /**
   * Appends a transaction marker to a partition.
   *
   * @param whenDone receives {@code NONE} once the marker is replicated to the whole ISR, or the
   *     error
   */
  public void append(PartitionHandle partition, Marker marker, Consumer<ErrorCode> whenDone) {
    append(
        partition,
        marker,
        marker.bumpsEpoch ? AppendOrigin.EPOCH_BUMPING_COORDINATOR : AppendOrigin.COORDINATOR,
        whenDone);
  }

  void append(
      PartitionHandle partition, Marker marker, AppendOrigin origin, Consumer<ErrorCode> whenDone) {
    ByteBuf batch = batchOf(marker);
    partition.append(
        new PartitionAppendRequest(
            batch,
            origin,
            PartitionAppendRequest.ACKS_ALL,
            timeoutMs,
            result -> {
              batch.release();
              if (result.isAppended()) {
                listener.onMarker(
                    partition.topicPartition().topic(),
                    partition.topicPartition().partition(),
                    marker.producerId,
                    result.firstOffset(),
                    marker.committed);
              }
              whenDone.accept(result.error());
            }));
  }

  private ByteBuf batchOf(Marker marker) {
    ByteBuf batch = Unpooled.directBuffer(MARKER_BYTES);
    ControlRecord.Type type =
        marker.committed ? ControlRecord.Type.COMMIT : ControlRecord.Type.ABORT;
    new RecordBatchBuilder(batch)
        .producer(marker.producerId, marker.epoch, RecordBatch.NO_SEQUENCE, true)
        .marker(clock.wallClockMs(), new ControlRecord(type, marker.coordinatorEpoch))
        .finish();
    return batch;
  }
}
