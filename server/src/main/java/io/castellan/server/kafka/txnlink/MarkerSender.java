package io.castellan.server.kafka.txnlink;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.cluster.PartitionImage;
import io.castellan.server.kafka.interbroker.PerBroker;
import io.castellan.server.kafka.partition.PartitionProxy;
import io.castellan.server.kafka.partition.PartitionTable;
import io.castellan.server.kafka.txn.MarkerOutcome;
import io.castellan.server.kafka.txn.MarkerWriter;
import io.castellan.server.kafka.txn.TxnMarkers;
import io.castellan.server.kafka.txn.TxnTopic;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/** Sends transaction markers to the leaders of their partitions. Thread-safe. */
public final class MarkerSender implements MarkerWriter {
  private final PartitionTable partitions;
  private final Supplier<ClusterImage> cluster;
  private final MarkerAppender appender;
  private final PerBroker<RemoteMarkers> peers;
  private final BiConsumer<TxnMarkers, Map<TopicPartition, MarkerOutcome>> whenDone;

  /**
   * Creates a sender.
   *
   * @param partitions the partitions hosted on this broker
   * @param cluster supplies the current partition leaders
   * @param appender writes to partitions led by this broker
   * @param peers the clients for other leaders
   * @param whenDone receives the outcome for each partition, on any thread
   */
  public MarkerSender(
      PartitionTable partitions,
      Supplier<ClusterImage> cluster,
      MarkerAppender appender,
      PerBroker<RemoteMarkers> peers,
      BiConsumer<TxnMarkers, Map<TopicPartition, MarkerOutcome>> whenDone) {
    this.partitions = partitions;
    this.cluster = cluster;
    this.appender = appender;
    this.peers = peers;
    this.whenDone = whenDone;
  }

  @Override
  public void write(TxnMarkers markers) {
    MarkerAppender.Marker marker =
        new MarkerAppender.Marker(
            markers.producerId(),
            markers.epoch(),
            markers.committed(),
            markers.raising(),
            markers.coordinatorEpoch());
    if (markers.partitions().isEmpty()) {
      whenDone.accept(markers, Map.of());
      return;
    }
    Gathering gathering = new Gathering(markers);
    ClusterImage image = cluster.get();
    Map<Integer, List<TopicPartition>> elsewhere = new HashMap<>();
    for (TopicPartition partition : markers.partitions()) {
      PartitionProxy led = partitions.find(partition.topic(), partition.partition());
      PartitionImage known = image.partition(partition.topic(), partition.partition());
      if (led != null && led.role().leads()) {
        appender.append(led, marker, error -> gathering.add(partition, outcomeOf(error)));
      } else if (known == null) {
        // The partition was deleted, unless this broker has just started and has no metadata yet.
        // In that case it does not know the transaction state topic either.
        boolean deleted = image.topic(TxnTopic.NAME) != null;
        gathering.add(partition, deleted ? MarkerOutcome.DONE : MarkerOutcome.LATER);
      } else {
        elsewhere.computeIfAbsent(known.leader(), leader -> new ArrayList<>()).add(partition);
      }
    }
    elsewhere.forEach(
        (leader, led) -> {
          RemoteMarkers link = peers.to(image.broker(leader));
          if (link == null) {
            led.forEach(partition -> gathering.add(partition, MarkerOutcome.LATER));
          } else {
            link.send(markers, led, gathering::add);
          }
        });
  }

  /** Maps a marker append error to its outcome. */
  static MarkerOutcome outcomeOf(ErrorCode error) {
    return switch (error) {
      case NONE -> MarkerOutcome.DONE;
      // The partition has seen a higher producer epoch, so any open transaction there is a later
      // one.
      case INVALID_PRODUCER_EPOCH -> MarkerOutcome.DONE;
      // The producer cannot have written transactionally to a log with an old message format.
      case UNSUPPORTED_FOR_MESSAGE_FORMAT, UNSUPPORTED_VERSION -> MarkerOutcome.DONE;
      case TRANSACTION_COORDINATOR_FENCED -> MarkerOutcome.REPLACED;
      default -> MarkerOutcome.LATER;
    };
  }

  /** Collects the outcomes of one transaction's markers and reports them together. */
  private final class Gathering {
    private final TxnMarkers markers;
    private final Map<TopicPartition, MarkerOutcome> outcomes = new ConcurrentHashMap<>();
    private final AtomicInteger left;

    Gathering(TxnMarkers markers) {
      this.markers = markers;
      this.left = new AtomicInteger(markers.partitions().size());
    }

    /** Records an outcome. Must be called once per partition. */
    void add(TopicPartition partition, MarkerOutcome outcome) {
      outcomes.put(partition, outcome);
      if (left.decrementAndGet() == 0) {
        whenDone.accept(markers, outcomes);
      }
    }
  }
}
