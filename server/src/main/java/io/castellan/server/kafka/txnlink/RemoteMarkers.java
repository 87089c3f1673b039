package io.castellan.server.kafka.txnlink;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.WriteTxnMarkers;
import io.castellan.kafka.protocol.message.WriteTxnMarkers.Request.WritableTxnMarker;
import io.castellan.kafka.protocol.message.WriteTxnMarkers.Request.WritableTxnMarkerTopic;
import io.castellan.kafka.protocol.message.WriteTxnMarkers.Response.WritableTxnMarkerPartitionResult;
import io.castellan.kafka.protocol.message.WriteTxnMarkers.Response.WritableTxnMarkerResult;
import io.castellan.kafka.protocol.message.WriteTxnMarkers.Response.WritableTxnMarkerTopicResult;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.interbroker.BrokerLink;
import io.castellan.server.kafka.interbroker.Reply;
import io.castellan.server.kafka.interbroker.SpokenVersion;
import io.castellan.server.kafka.txn.MarkerOutcome;
import io.castellan.server.kafka.txn.TxnMarkers;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends WriteTxnMarkers requests to one other broker. One request is in flight at a time, and
 * markers that arrive in the meantime are batched into the next. Owned by the link's event loop.
 */
public final class RemoteMarkers {
  private static final Logger log = LoggerFactory.getLogger(RemoteMarkers.class);

  /** The maximum number of transactions per request. */
  private static final int MAX_MARKERS = 500;

  /** The WriteTxnMarkers version that carries the transaction version (KIP-1228). */
  private static final int NEWEST = 2;

  private final BrokerLink link;
  private final Executor loop;
  private final SpokenVersion spoken;
  private final ArrayDeque<Parcel> waiting = new ArrayDeque<>();
  private boolean busy;

  /** A transaction's marker for some of its partitions. */
  private record Parcel(
      TxnMarkers markers,
      List<TopicPartition> partitions,
      BiConsumer<TopicPartition, MarkerOutcome> told) {
    void tell(MarkerOutcome outcome) {
      partitions.forEach(partition -> told.accept(partition, outcome));
    }
  }

  /**
   * Creates a channel.
   *
   * @param loop the link's event loop
   */
  public RemoteMarkers(BrokerLink link, Executor loop) {
    this.link = link;
    this.loop = loop;
    this.spoken = new SpokenVersion(link, ApiKey.WRITE_TXN_MARKERS, NEWEST);
  }

  /**
   * Queues markers for sending. Thread-safe.
   *
   * @param told receives the outcome for each partition
   */
  void send(
      TxnMarkers markers,
      List<TopicPartition> partitions,
      BiConsumer<TopicPartition, MarkerOutcome> told) {
    loop.execute(
        () -> {
          waiting.add(new Parcel(markers, partitions, told));
          sendNext();
        });
  }

  private void sendNext() {
    if (busy || waiting.isEmpty()) {
      return;
    }
    busy = true;
    spoken.learn(
        this::send,
        reason -> {
          log.debug(
              "Failed to negotiate the WriteTxnMarkers version, will retry reason={}", reason);
          busy = false;
          List<Parcel> failed = List.copyOf(waiting);
          waiting.clear();
          failed.forEach(parcel -> parcel.tell(MarkerOutcome.LATER));
        });
  }

  private void send(int version) {
    // The response identifies transactions only by producer id, so send one marker per producer.
    Map<Long, Parcel> sent = new HashMap<>();
    List<WritableTxnMarker> request = new ArrayList<>();
    while (!waiting.isEmpty()
        && request.size() < MAX_MARKERS
        && !sent.containsKey(waiting.element().markers.producerId())) {
      Parcel parcel = waiting.remove();
      sent.put(parcel.markers.producerId(), parcel);
      request.add(encode(parcel));
    }
    link.send(
        ApiKey.WRITE_TXN_MARKERS,
        version,
        new WriteTxnMarkers.Request(request),
        WriteTxnMarkers.Response.class,
        new Reply<WriteTxnMarkers.Response>() {
          @Override
          public void onAnswer(WriteTxnMarkers.Response answer) {
            answer.markers().forEach(result -> take(result, sent.remove(result.producerId())));
            end(sent);
          }

          @Override
          public void onFailure(String reason) {
            log.debug("WriteTxnMarkers request failed, will retry reason={}", reason);
            end(sent);
          }
        });
  }

  private void end(Map<Long, Parcel> unanswered) {
    unanswered.values().forEach(parcel -> parcel.tell(MarkerOutcome.LATER));
    busy = false;
    sendNext();
  }

  private static void take(WritableTxnMarkerResult result, @Nullable Parcel parcel) {
    if (parcel == null) {
      return;
    }
    Map<TopicPartition, ErrorCode> errors = new HashMap<>();
    for (WritableTxnMarkerTopicResult topic : result.topics()) {
      for (WritableTxnMarkerPartitionResult partition : topic.partitions()) {
        errors.put(
            new TopicPartition(topic.name(), partition.partitionIndex()),
            ErrorCode.forCode(partition.errorCode()));
      }
    }
    for (TopicPartition partition : parcel.partitions) {
      ErrorCode error = errors.get(partition);
      parcel.told.accept(
          partition, error == null ? MarkerOutcome.LATER : MarkerSender.outcomeOf(error));
    }
  }

  private static WritableTxnMarker encode(Parcel parcel) {
    TxnMarkers markers = parcel.markers;
    return new WritableTxnMarker(
        markers.producerId(),
        markers.epoch(),
        markers.committed(),
        TopicPartition.byTopic(parcel.partitions).entrySet().stream()
            .map(topic -> new WritableTxnMarkerTopic(topic.getKey(), topic.getValue()))
            .toList(),
        markers.coordinatorEpoch(),
        markers.raising() ? TxnMarkers.RAISING_VERSION : 0);
  }
}
