package io.castellan.server.kafka.txn.rpc;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.interbroker.PerBrokerClientCache;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.PartitionImage;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.kafka.txn.core.TransactionStateTopic;
import io.castellan.server.kafka.txn.core.TxnMarkerOutcome;
import io.castellan.server.kafka.txn.core.TxnMarkerWriter;
import io.castellan.server.kafka.txn.core.TxnMarkers;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/** Sends transaction markers to the leaders of their partitions. Thread-safe. */
public final class TxnMarkerSender implements TxnMarkerWriter {
  private final HostedPartitionRegistry partitions;
  private final Supplier<ClusterImage> cluster;
  private final TxnMarkerAppender appender;
  private final PerBrokerClientCache<TxnMarkerChannel> channels;
  private final BiConsumer<TxnMarkers, Map<TopicPartition, TxnMarkerOutcome>> whenDone;

  /**
   * Creates a sender for transaction markers.
   *
   * @param partitions the partitions hosted on this broker
   * @param cluster supplies the current partition leaders
   * @param appender writes markers to partitions led by this broker
   * @param channels the clients for other brokers
   * @param whenDone receives the outcome for each partition, on any thread
   */
  public TxnMarkerSender(
      HostedPartitionRegistry partitions,
      Supplier<ClusterImage> cluster,
      TxnMarkerAppender appender,
      PerBrokerClientCache<TxnMarkerChannel> channels,
      BiConsumer<TxnMarkers, Map<TopicPartition, TxnMarkerOutcome>> whenDone) {
    this.partitions = partitions;
    this.cluster = cluster;
    this.appender = appender;
    this.channels = channels;
    this.whenDone = whenDone;
  }

  @Override
  public void write(TxnMarkers markers) {
    TxnMarkerAppender.Marker marker =
        new TxnMarkerAppender.Marker(
            markers.producerId(),
            markers.epoch(),
            markers.committed(),
            markers.bumpsEpoch(),
            markers.coordinatorEpoch());
    if (markers.partitions().isEmpty()) {
      whenDone.accept(markers, Map.of());
      return;
    }
    OutcomeCollector collector = new OutcomeCollector(markers);
    ClusterImage image = cluster.get();
    Map<Integer, List<TopicPartition>> remoteByLeader = new HashMap<>();
    for (TopicPartition partition : markers.partitions()) {
      PartitionHandle led = partitions.find(partition.topic(), partition.partition());
      PartitionImage partitionImage = image.partition(partition.topic(), partition.partition());
      if (led != null && led.role().isLeader()) {
        appender.append(led, marker, error -> collector.add(partition, outcomeOf(error)));
      } else if (partitionImage == null) {
        // The partition is missing from this broker's metadata. Either it was deleted and needs no
        // marker, or the broker has no metadata yet and must retry. The transaction state topic
        // tells the two cases apart: it is present once metadata has arrived.
        boolean deleted = image.topic(TransactionStateTopic.NAME) != null;
        collector.add(partition, deleted ? TxnMarkerOutcome.DONE : TxnMarkerOutcome.RETRY);
      } else {
        remoteByLeader
            .computeIfAbsent(partitionImage.leader(), leader -> new ArrayList<>())
            .add(partition);
      }
    }
    remoteByLeader.forEach((leader, led) -> {
      TxnMarkerChannel channel = channels.forBroker(image.broker(leader));
      if (channel == null) {
        led.forEach(partition -> collector.add(partition, TxnMarkerOutcome.RETRY));
      } else {
        channel.send(markers, led, collector::add);
      }
    });
  }

  /**
   * Classifies the error code from writing a transaction marker, which tells the coordinator
   * whether to retry.
   */
  static TxnMarkerOutcome outcomeOf(ErrorCode error) {
    return switch (error) {
      case NONE -> TxnMarkerOutcome.DONE;
      // The marker is not needed: the partition has already seen a higher epoch of this producer,
      // so the transaction that the marker would end is no longer open there.
      case INVALID_PRODUCER_EPOCH -> TxnMarkerOutcome.DONE;
      // The marker is not needed: the producer cannot have written transactionally to a log with an
      // old message format.
      case UNSUPPORTED_FOR_MESSAGE_FORMAT, UNSUPPORTED_VERSION -> TxnMarkerOutcome.DONE;
      case TRANSACTION_COORDINATOR_FENCED -> TxnMarkerOutcome.COORDINATOR_FENCED;
      default -> TxnMarkerOutcome.RETRY;
    };
  }

  /** Collects the outcomes of one transaction's markers and reports them together. */
  private final class OutcomeCollector {
    private final TxnMarkers markers;
    private final Map<TopicPartition, TxnMarkerOutcome> outcomes = new ConcurrentHashMap<>();
    private final AtomicInteger remaining;

    OutcomeCollector(TxnMarkers markers) {
      this.markers = markers;
      this.remaining = new AtomicInteger(markers.partitions().size());
    }

    /**
     * Records the outcome of writing the marker to one partition. Must be called once per
     * partition.
     */
    void add(TopicPartition partition, TxnMarkerOutcome outcome) {
      outcomes.put(partition, outcome);
      if (remaining.decrementAndGet() == 0) {
        whenDone.accept(markers, outcomes);
      }
    }
  }
}
