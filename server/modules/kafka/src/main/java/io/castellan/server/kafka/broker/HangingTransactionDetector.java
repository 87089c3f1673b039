package io.castellan.server.kafka.broker;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.log.producer.ActiveProducer;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.lane.Lane;
import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.MetricRegistry;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects hanging transactions (KIP-664): transactions that are open in a partition for longer than
 * the maximum timeout. No coordinator will end them, so they block read_committed consumers until
 * {@code kafka-transactions.sh abort} is run. Each is logged once. Owned by its lane.
 */
final class HangingTransactionDetector {
  private static final Logger log = LoggerFactory.getLogger(HangingTransactionDetector.class);

  /**
   * The grace period, on top of the maximum transaction timeout, in which a coordinator that has
   * moved or restarted can still abort a transaction. Apache Kafka uses the same value.
   */
  static final long GRACE_MS = TimeUnit.MINUTES.toMillis(5);

  private static final long CHECK_MS = 10_000;

  private record HangingTransaction(TopicPartition partition, long producerId, long firstOffset) {}

  private final HostedPartitionRegistry partitions;
  private final Lane lane;
  private final long hangingAfterMs;
  private Set<HangingTransaction> logged = new HashSet<>();
  private Set<HangingTransaction> found = new HashSet<>();
  private volatile int partitionCount;

  /**
   * Creates a detector.
   *
   * @param hangingAfterMs how long a transaction may be open before it counts as hanging
   */
  HangingTransactionDetector(HostedPartitionRegistry partitions, Lane lane, long hangingAfterMs) {
    this.partitions = partitions;
    this.lane = lane;
    this.hangingAfterMs = hangingAfterMs;
  }

  /** Starts the periodic check for hanging transactions. Callable from any thread. */
  void start() {
    lane.execute(() -> lane.schedule(CHECK_MS, this::check));
  }

  /** Registers the gauge that counts partitions with a hanging transaction. */
  void declareMetrics(MetricRegistry registry) {
    registry.gauge(
        new MBeanNamePrefix("kafka.server", "ReplicaManager")
            .metric("PartitionsWithLateTransactionsCount", "Partitions with a hanging transaction"),
        this::partitionCount);
  }

  /** Returns the number of partitions with a hanging transaction. Callable from any thread. */
  int partitionCount() {
    return partitionCount;
  }

  /**
   * Updates the count of partitions with hanging transactions from the previous check, and starts
   * the next check. Checks are asynchronous, so each result is read one check interval later.
   */
  private void check() {
    partitionCount = (int) found.stream().map(HangingTransaction::partition).distinct().count();
    logged = found;
    found = new HashSet<>();
    partitions
        .all()
        .filter(HangingTransactionDetector::hasOpenTransaction)
        .forEach(this::describeProducers);
    lane.schedule(CHECK_MS, this::check);
  }

  /**
   * Returns whether this broker leads the partition and an open transaction holds back its last
   * stable offset.
   */
  private static boolean hasOpenTransaction(PartitionHandle partition) {
    LogView view = partition.view();
    return partition.role().isLeader() && view.lastStableOffset() < view.highWatermark();
  }

  private void describeProducers(PartitionHandle partition) {
    partition.describeProducers(
        (error, producers) ->
            lane.execute(() -> onProducers(partition.topicPartition(), producers)));
  }

  private void onProducers(TopicPartition partition, List<ActiveProducer> producers) {
    long nowMs = lane.clock().wallClockMs();
    for (ActiveProducer producer : producers) {
      long openMs = nowMs - producer.lastTimestamp();
      if (producer.txnFirstOffset() >= 0 && openMs > hangingAfterMs) {
        HangingTransaction hanging =
            new HangingTransaction(partition, producer.producerId(), producer.txnFirstOffset());
        found.add(hanging);
        if (!logged.contains(hanging)) {
          log.warn(
              "Hanging transaction is blocking read_committed consumers; abort it with"
                  + " kafka-transactions.sh abort partition={} producerId={} firstOffset={}"
                  + " openMinutes={}",
              partition,
              hanging.producerId,
              hanging.firstOffset,
              TimeUnit.MILLISECONDS.toMinutes(openMs));
        }
      }
    }
  }
}
