package io.castellan.server.kafka.cluster;

import io.castellan.server.kafka.replica.ModelLog;
import java.util.List;

/** The isolation level of a simulated consumer. */
enum SimIsolation {
  /** Reads all records below the high watermark. */
  READ_UNCOMMITTED,
  /** Reads transactional records only if their transaction committed. */
  READ_COMMITTED;

  /** Returns the exclusive offset up to which a consumer may read. */
  long limit(ModelLog log, SimMutation mutation) {
    return this == READ_UNCOMMITTED || mutation == SimMutation.READS_OPEN_TRANSACTIONS
        ? log.highWatermark()
        : lastStableOffset(log);
  }

  /**
   * Returns the first offset of the earliest transaction whose marker is not below the high
   * watermark.
   */
  private static long lastStableOffset(ModelLog log) {
    long open = -1;
    for (int offset = 0; offset < log.highWatermark(); offset++) {
      long record = log.entries().get(offset).value();
      if (SimProducer.isMarker(record)) {
        open = -1;
      } else if (SimProducer.isNumbered(record) && open < 0) {
        open = offset;
      }
    }
    return open < 0 ? log.highWatermark() : open;
  }

  /** Returns whether a fetched record is delivered to the application. */
  boolean shows(ModelLog log, long record) {
    return !SimProducer.isMarker(record)
        && (this == READ_UNCOMMITTED || !isAborted(log.entries(), record));
  }

  private static boolean isAborted(List<ModelLog.Entry> entries, long record) {
    return SimProducer.isToBeAborted(record)
        && entries.stream().anyMatch(entry -> entry.value() == SimProducer.markerOf(record));
  }
}
