package io.castellan.server.kafka.controller.core;

import io.castellan.server.kafka.replication.core.InMemoryReplicaLog;
import java.util.List;

/** The isolation level of a simulated consumer. */
enum SimulatedConsumerIsolationLevel {
  /** Reads all records below the high watermark. */
  READ_UNCOMMITTED,
  /** Reads transactional records only if their transaction committed. */
  READ_COMMITTED;

  /** Returns the exclusive offset up to which a consumer may read. */
  long readableEndOffset(InMemoryReplicaLog log, KafkaSimulationInjectedBug injectedBug) {
    return this == READ_UNCOMMITTED
            || injectedBug == KafkaSimulationInjectedBug.READS_OPEN_TRANSACTIONS
        ? log.highWatermark()
        : lastStableOffset(log);
  }

  /**
   * Returns the last stable offset: the first offset of the earliest transaction still open at the
   * high watermark, or the high watermark if there is none.
   */
  private static long lastStableOffset(InMemoryReplicaLog log) {
    long firstOpenOffset = -1;
    for (int offset = 0; offset < log.highWatermark(); offset++) {
      long record = log.entries().get(offset).value();
      if (SimulatedIdempotentProducer.isMarker(record)) {
        firstOpenOffset = -1;
      } else if (SimulatedIdempotentProducer.isSequenced(record) && firstOpenOffset < 0) {
        firstOpenOffset = offset;
      }
    }
    return firstOpenOffset < 0 ? log.highWatermark() : firstOpenOffset;
  }

  /** Returns whether a fetched record is delivered to the application. */
  boolean isVisible(InMemoryReplicaLog log, long record) {
    return !SimulatedIdempotentProducer.isMarker(record)
        && (this == READ_UNCOMMITTED || !isAborted(log.entries(), record));
  }

  private static boolean isAborted(List<InMemoryReplicaLog.Entry> entries, long record) {
    return SimulatedIdempotentProducer.isToBeAborted(record)
        && entries.stream()
            .anyMatch(entry -> entry.value() == SimulatedIdempotentProducer.markerOf(record));
  }
}
