package io.castellan.server.kafka.txn.core;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A simulated data partition that tracks producer epochs, markers and what read_committed consumers
 * see.
 */
final class SimulatedTxnPartition {

  /** Observes the appends to the partition. */
  interface AppendListener {
    /** Called when a producer appends a record to the partition as part of a transaction. */
    void onWritten(long producerId, short epoch, String value);

    /** Called when a transaction marker is appended. */
    void onMarker(long producerId, boolean committed);
  }

  private static final class ProducerState {
    short epoch;
    int coordinatorEpoch = -1;
    final List<String> open = new ArrayList<>();
  }

  private final Map<Long, ProducerState> producers = new HashMap<>();
  private final List<String> committed = new ArrayList<>();
  private final @Nullable AppendListener listener;

  SimulatedTxnPartition(@Nullable AppendListener listener) {
    this.listener = listener;
  }

  /** Appends a transactional value; returns false if the producer is fenced. */
  boolean write(long producerId, short epoch, String value) {
    ProducerState producer = producers.computeIfAbsent(producerId, id -> new ProducerState());
    if (epoch < producer.epoch) {
      return false;
    }
    producer.epoch = epoch;
    producer.open.add(value);
    if (listener != null) {
      listener.onWritten(producerId, epoch, value);
    }
    return true;
  }

  TxnMarkerOutcome writeMarker(TxnMarkers marker) {
    ProducerState producer =
        producers.computeIfAbsent(marker.producerId(), id -> new ProducerState());
    if (marker.epoch() < producer.epoch) {
      return TxnMarkerOutcome.DONE;
    }
    if (marker.coordinatorEpoch() < producer.coordinatorEpoch) {
      return TxnMarkerOutcome.COORDINATOR_FENCED;
    }
    if (marker.bumpsEpoch() && marker.epoch() == producer.epoch && !producer.open.isEmpty()) {
      // Ignore a late duplicate of the previous transaction's marker (KIP-1228). A V2 marker
      // carries the bumped epoch, so an open transaction that already has this epoch must be a
      // later one.
      return TxnMarkerOutcome.DONE;
    }
    producer.epoch = marker.epoch();
    producer.coordinatorEpoch = marker.coordinatorEpoch();
    if (listener != null) {
      listener.onMarker(marker.producerId(), marker.committed());
    }
    if (marker.committed()) {
      committed.addAll(producer.open);
    }
    producer.open.clear();
    return TxnMarkerOutcome.DONE;
  }

  /** Returns the record values that committed transactions wrote to this partition, in order. */
  List<String> committed() {
    return committed;
  }

  /** Returns whether an open transaction is blocking read_committed consumers. */
  boolean hasOpenTransaction() {
    return producers.values().stream().anyMatch(producer -> !producer.open.isEmpty());
  }
}
