package io.castellan.server.console.history;

/**
 * Estimates one partition's incoming traffic from its end offset and log size, which are all that a
 * Kafka client can see. Not thread-safe.
 *
 * <p>The byte count is normally the growth of the log size. If retention or compaction has shrunk
 * the log, it is the number of new records times the last known average record size.
 */
final class PartitionTrafficEstimator {
  /** The sentinel value for a log size that the brokers did not report. */
  static final long UNKNOWN_SIZE = -1;

  private long timeMs;
  private long endOffset;
  private long sizeBytes;
  private double bytesPerRecord;
  private double previousGrowth;
  private long previousRecords;

  /**
   * A traffic rate in records and bytes per second. The byte rate is NaN if the log size is not
   * known.
   */
  record Rate(double records, double bytes) {
    static final Rate ZERO = new Rate(0, 0);
    static final Rate UNKNOWN = new Rate(Double.NaN, Double.NaN);

    Rate plus(Rate other) {
      return new Rate(records + other.records, bytes + other.bytes);
    }
  }

  PartitionTrafficEstimator(long timeMs, long endOffset, long sizeBytes) {
    this.timeMs = timeMs;
    this.endOffset = endOffset;
    this.sizeBytes = sizeBytes;
  }

  /** Returns the size of the latest records, or else the log's average; NaN if neither is known. */
  double bytesPerRecord(long startOffset) {
    if (bytesPerRecord > 0) {
      return bytesPerRecord;
    }
    return sizeBytes == UNKNOWN_SIZE
        ? Double.NaN
        : sizeBytes / (double) Math.max(1, endOffset - startOffset);
  }

  long endOffset() {
    return endOffset;
  }

  /**
   * Records the partition's current end offset and log size, and returns the incoming traffic rate
   * since the previous sample.
   */
  Rate advance(long nowMs, long newEndOffset, long newSizeBytes) {
    double seconds = nowMs > timeMs ? (nowMs - timeMs) / 1000.0 : Double.NaN;
    // The end offset falls after a truncation, or when the topic was deleted and created again.
    long records = Math.max(0, newEndOffset - endOffset);
    timeMs = nowMs;
    endOffset = newEndOffset;
    return new Rate(records / seconds, bytesAppended(records, newSizeBytes) / seconds);
  }

  private double bytesAppended(long records, long newSizeBytes) {
    if (newSizeBytes == UNKNOWN_SIZE) {
      return Double.NaN;
    }
    double growth = sizeBytes == UNKNOWN_SIZE ? Double.NaN : (double) (newSizeBytes - sizeBytes);
    sizeBytes = newSizeBytes;
    // The size is read before the end offset, so records may be counted one sample before their
    // bytes. The sum of two intervals pairs them again.
    if (growth > 0 && records + previousRecords > 0) {
      bytesPerRecord = (growth + previousGrowth) / (double) (records + previousRecords);
    }
    previousGrowth = growth >= 0 ? growth : 0;
    previousRecords = growth >= 0 ? records : 0;
    return growth < 0 ? (double) records * bytesPerRecord : growth;
  }
}
