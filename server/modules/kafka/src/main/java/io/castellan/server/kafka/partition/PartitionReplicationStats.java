package io.castellan.server.kafka.partition;

import io.castellan.server.metrics.ConcurrentSummaryMetric;
import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.MetricDescriptor;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.SummaryMetricSnapshot;
import java.util.concurrent.atomic.LongAdder;

/** Replication metrics, summed over all partitions of this broker. Thread-safe. */
public final class PartitionReplicationStats {
  private final LongAdder isrShrinks = new LongAdder();
  private final LongAdder isrExpansions = new LongAdder();
  private final LongAdder isrFailures = new LongAdder();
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

  /**
   * Returns how often a replica with possible data loss was kept from becoming leader or staying in
   * the ISR.
   */
  public long lossesPrevented() {
    return lossesPrevented.sum();
  }

  /** Declares the ISR, leader election and data loss metrics. */
  public void declareMetrics(MetricRegistry registry) {
    MBeanNamePrefix replicas = new MBeanNamePrefix("kafka.server", "ReplicaManager");
    registry.counter(
        replicas.metric("IsrShrinksPerSec", "ISR shrinks by leaders on this broker"),
        "shrinks",
        isrShrinks::sum);
    registry.counter(
        replicas.metric("IsrExpandsPerSec", "ISR expansions by leaders on this broker"),
        "expands",
        isrExpansions::sum);
    registry.counter(
        replicas.metric(
            "FailedIsrUpdatesPerSec", "ISR updates that were rejected or got no response"),
        "failedUpdates",
        isrFailures::sum);
    declareControllerMetrics(registry);
    registry.counter(
        MetricDescriptor.of(
            "castellan_committed_records_lost_total",
            "Committed records truncated on this broker after an unclean leader election"),
        "",
        committedRecordsLost::sum);
    registry.counter(
        MetricDescriptor.of(
            "castellan_losses_prevented_total",
            "Times that a replica with possible data loss was denied leadership or ISR membership"),
        "",
        lossesPrevented::sum);
  }

  /** Declares the leader election metrics alone. */
  public void declareControllerMetrics(MetricRegistry registry) {
    MBeanNamePrefix controller = new MBeanNamePrefix("kafka.controller", "ControllerStats");
    registry.timer(
        controller.metric(
            "LeaderElectionRateAndTimeMs",
            "Time to elect a partition leader as controller, in milliseconds"),
        electionMicros);
    registry.counter(
        controller.metric(
            "UncleanLeaderElectionsPerSec",
            "Unclean leader elections, which may have lost records"),
        "elections",
        uncleanElections::sum);
  }
}
