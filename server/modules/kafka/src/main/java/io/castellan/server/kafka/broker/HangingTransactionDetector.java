package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.log.producer.ActiveProducer;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.kafka.txn.rpc.TxnLogReader;
import io.castellan.server.lane.Lane;
import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.MetricRegistry;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects hanging transactions (KIP-664): those that are open in a partition, but at no
 * coordinator. They block read_committed consumers until an operator aborts them. Age only makes
 * one a suspect, because producers choose their timestamps, and a coordinator may be unavailable.
 * Each is logged once. Owned by a lane that may block.
 */
final class HangingTransactionDetector {
  private static final Logger log = LoggerFactory.getLogger(HangingTransactionDetector.class);

  /**
   * The grace period, on top of the maximum transaction timeout, in which a coordinator that has
   * moved or restarted can still abort a transaction. Apache Kafka uses the same value.
   */
  private static final long GRACE_MS = TimeUnit.MINUTES.toMillis(5);

  private static final long CHECK_MS = 10_000;

  /** How long the partitions get to list their producers. */
  private static final long SCAN_MS = 1_000;

  /** The pause after reading the coordinators' logs, as a multiple of the time that it took. */
  private static final int PAUSE_FACTOR = 100;

  /** Equal only for as long as the producer writes nothing more. */
  private record IdleTransaction(TopicPartition partition, ActiveProducer producer) {}

  private final HostedPartitionRegistry partitions;
  private final Supplier<ClusterImage> cluster;
  private final TxnLogReader coordinators;
  private final Lane lane;
  private final long suspectAfterMs;
  private final Map<IdleTransaction, Long> firstSeenMs = new HashMap<>();
  private final Set<IdleTransaction> hanging = new HashSet<>();
  private long nextReadMs = Long.MIN_VALUE;
  private ErrorCode lastError = ErrorCode.NONE;
  private volatile int partitionCount;

  HangingTransactionDetector(
      HostedPartitionRegistry partitions,
      Supplier<ClusterImage> cluster,
      TxnLogReader coordinators,
      Lane lane,
      long maxTimeoutMs) {
    this.partitions = partitions;
    this.cluster = cluster;
    this.coordinators = coordinators;
    this.lane = lane;
    this.suspectAfterMs = maxTimeoutMs + GRACE_MS;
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

  private void check() {
    scan(open -> {
      firstSeenMs.keySet().retainAll(open);
      hanging.retainAll(open);
      open.removeIf(transaction -> !isOld(transaction) || hanging.contains(transaction));
      if (open.isEmpty() || lane.clock().monotonicMs() < nextReadMs) {
        finish(Set.of());
      } else {
        // A producer that is still writing is not worth the read.
        keepUnchanged(open, () -> askCoordinators(open));
      }
    });
  }

  private boolean isOld(IdleTransaction transaction) {
    long nowMs = lane.clock().monotonicMs();
    return nowMs - firstSeenMs.computeIfAbsent(transaction, first -> nowMs) > suspectAfterMs
        || transaction.producer.lastTimestamp() < lane.clock().wallClockMs() - suspectAfterMs;
  }

  private void askCoordinators(Set<IdleTransaction> suspects) {
    if (suspects.isEmpty()) {
      finish(suspects);
      return;
    }
    long startMs = lane.clock().monotonicMs();
    ErrorCode error =
        coordinators.findInProgress(
            cluster.get(),
            suspects.stream()
                .map(suspect -> suspect.producer.producerId())
                .collect(Collectors.toSet()),
            live ->
                suspects.removeIf(suspect ->
                    suspect.producer.producerId() == live.producerId()
                        && live.partitions().contains(suspect.partition)));
    nextReadMs =
        startMs + Math.min(suspectAfterMs, PAUSE_FACTOR * (lane.clock().monotonicMs() - startMs));
    if (error != ErrorCode.NONE && error != lastError) {
      log.warn(
          "Cannot tell whether old open transactions are still in progress, will retry. Check that __transaction_state is online and that brokers may read it transactions={} error={}",
          suspects.size(),
          error);
    }
    lastError = error;
    // A transaction that ended during the read is not in progress either.
    keepUnchanged(suspects, () -> finish(error == ErrorCode.NONE ? suspects : Set.of()));
  }

  private void finish(Set<IdleTransaction> proven) {
    for (IdleTransaction transaction : proven) {
      log.warn(
          "Hanging transaction is blocking read_committed consumers, and no coordinator will end it. Copy the records that you need with a read_uncommitted consumer; castellan transaction abort then discards them partition={} producerId={} firstOffset={} lastTimestamp={}",
          transaction.partition,
          transaction.producer.producerId(),
          transaction.producer.txnFirstOffset(),
          transaction.producer.lastTimestamp());
    }
    hanging.addAll(proven);
    partitionCount = (int) hanging.stream().map(IdleTransaction::partition).distinct().count();
    lane.schedule(CHECK_MS, this::check);
  }

  private void keepUnchanged(Set<IdleTransaction> suspects, Runnable then) {
    scan(open -> {
      suspects.retainAll(open);
      then.run();
    });
  }

  /** Lists the open transactions, without waiting for a partition whose disk has stalled. */
  private void scan(Consumer<Set<IdleTransaction>> then) {
    Set<IdleTransaction> open = ConcurrentHashMap.newKeySet();
    List<? extends PartitionHandle> blocked =
        partitions.all().filter(HangingTransactionDetector::hasOpenTransaction).toList();
    for (PartitionHandle partition : blocked) {
      TopicPartition id = partition.topicPartition();
      partition.describeProducers((error, producers) ->
          producers.stream()
              .filter(producer -> producer.txnFirstOffset() >= 0)
              .forEach(producer -> open.add(new IdleTransaction(id, producer))));
    }
    lane.schedule(blocked.isEmpty() ? 0 : SCAN_MS, () -> then.accept(new HashSet<>(open)));
  }

  /**
   * Returns whether this broker leads the partition and an open transaction holds back its last
   * stable offset.
   */
  private static boolean hasOpenTransaction(PartitionHandle partition) {
    LogView view = partition.view();
    return partition.role().isLeader() && view.lastStableOffset() < view.highWatermark();
  }
}
