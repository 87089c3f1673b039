package io.castellan.server.kafka.partition;

import io.castellan.server.metrics.ConcurrentSummaryMetric;
import io.castellan.server.metrics.SummaryMetricSnapshot;
import java.util.concurrent.atomic.LongAdder;

/** Replication metrics, summed over all partitions of this broker. Thread-safe. */
public final class PartitionReplicationStats {
  private final LongAdder isrShrinks = new LongAdder();
  private final LongAdder isrExpansions = new LongAdder();
  private final LongAdder isrFailures = new LongAdder();
  private final LongAdder bytesIn = new LongAdder();
  private final LongAdder committedRecordsLost = new LongAdder();
  private final LongAdder lossesPrevented = new LongAdder();
  private final ConcurrentSummaryMetric electionMicros = new ConcurrentSummaryMetric();
  private final LongAdder uncleanElections = new LongAdder();

  void onIsrChange(int oldSize, int newSize) {
    if (newSize < oldSize) {
      isrShrinks.increment();
    } else if (newSize > oldSize) {
      isrExpansions.increment();
    }
  }

  void onIsrFailure() {
    isrFailures.increment();
  }

  void onReplicated(int bytes) {
    bytesIn.add(bytes);
  }

  void onCommittedRecordsLost(long records) {
    committedRecordsLost.add(records);
  }

  /**
   * Counts a replica with possible data loss that was kept from becoming leader or staying in the
   * ISR.
   */
  public void onLossPrevented() {
    lossesPrevented.increment();
  }

  /**
   * Records a leader election by this broker as controller.
   *
   * @param micros the time from the decision until it was written to ZooKeeper
   * @param unclean whether the new leader was outside the ISR
   */
  public void onElected(long micros, boolean unclean) {
    electionMicros.add(micros);
    if (unclean) {
      uncleanElections.increment();
    }
  }

  /** Returns the distribution of leader election times in microseconds. */
  public SummaryMetricSnapshot electionMicros() {
    return electionMicros.read();
  }

  /** Returns the number of unclean leader elections. */
  public long uncleanElections() {
    return uncleanElections.sum();
  }

  /** Returns the number of ISR shrinks by leaders on this broker. */
  public long isrShrinks() {
    return isrShrinks.sum();
  }

  /** Returns the number of ISR expansions by leaders on this broker. */
  public long isrExpansions() {
    return isrExpansions.sum();
  }

  /** Returns the number of ISR changes that were rejected or got no response. */
  public long isrFailures() {
    return isrFailures.sum();
  }

  /** Returns the bytes that followers on this broker have fetched from their leaders. */
  public long bytesIn() {
    return bytesIn.sum();
  }

  /**
   * Returns how often a replica with possible data loss was kept from becoming leader or staying in
   * the ISR.
   */
  public long lossesPrevented() {
    return lossesPrevented.sum();
  }

  /**
   * Returns the number of records below the high watermark that followers on this broker have
   * truncated.
   */
  public long committedRecordsLost() {
    return committedRecordsLost.sum();
  }
}
