package io.castellan.server.kafka.txn;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A simulated data partition that tracks producer epochs, markers and what read_committed consumers
 * see.
 */
final class DataPartition {

  /** Observes the appends to the partition. */
  interface Follower {
    /** Called when a transactional value is appended. */
    void onWritten(long producerId, short epoch, String value);

    /** Called when a transaction marker is appended. */
    void onEnded(long producerId, boolean committed);
  }

  private static final class Producer {
    short epoch;
    int coordinatorEpoch = -1;
    final List<String> open = new ArrayList<>();
  }

  private final Map<Long, Producer> producers = new HashMap<>();
  private final List<String> committed = new ArrayList<>();
  private final @Nullable Follower follower;

  DataPartition(@Nullable Follower follower) {
    this.follower = follower;
  }

  /** Appends a transactional value; returns false if the producer is fenced. */
  boolean write(long producerId, short epoch, String value) {
    Producer producer = producers.computeIfAbsent(producerId, id -> new Producer());
    if (epoch < producer.epoch) {
      return false;
    }
    producer.epoch = epoch;
    producer.open.add(value);
    if (follower != null) {
      follower.onWritten(producerId, epoch, value);
    }
    return true;
  }

  MarkerOutcome end(TxnMarkers marker) {
    Producer producer = producers.computeIfAbsent(marker.producerId(), id -> new Producer());
    if (marker.epoch() < producer.epoch) {
      return MarkerOutcome.DONE;
    }
    if (marker.coordinatorEpoch() < producer.coordinatorEpoch) {
      return MarkerOutcome.REPLACED;
    }
    if (marker.raising() && marker.epoch() == producer.epoch && !producer.open.isEmpty()) {
      // KIP-1228: the open records belong to the next transaction
      return MarkerOutcome.DONE;
    }
    producer.epoch = marker.epoch();
    producer.coordinatorEpoch = marker.coordinatorEpoch();
    if (follower != null) {
      follower.onEnded(marker.producerId(), marker.committed());
    }
    if (marker.committed()) {
      committed.addAll(producer.open);
    }
    producer.open.clear();
    return MarkerOutcome.DONE;
  }

  /** Returns the committed values, in order. */
  List<String> committed() {
    return committed;
  }

  /** Returns whether an open transaction is blocking read_committed consumers. */
  boolean isHeldUp() {
    return producers.values().stream().anyMatch(producer -> !producer.open.isEmpty());
  }
}
