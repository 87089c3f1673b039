package io.castellan.server.kafka.txn.rpc;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.WriteTxnMarkers;
import io.castellan.kafka.protocol.message.WriteTxnMarkers.Request.WritableTxnMarker;
import io.castellan.kafka.protocol.message.WriteTxnMarkers.Request.WritableTxnMarkerTopic;
import io.castellan.kafka.protocol.message.WriteTxnMarkers.Response.WritableTxnMarkerPartitionResult;
import io.castellan.kafka.protocol.message.WriteTxnMarkers.Response.WritableTxnMarkerResult;
import io.castellan.kafka.protocol.message.WriteTxnMarkers.Response.WritableTxnMarkerTopicResult;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.interbroker.ApiVersionNegotiator;
import io.castellan.server.kafka.interbroker.InterBrokerCallback;
import io.castellan.server.kafka.interbroker.InterBrokerClient;
import io.castellan.server.kafka.txn.core.TxnMarkerOutcome;
import io.castellan.server.kafka.txn.core.TxnMarkers;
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
public final class TxnMarkerChannel {
  private static final Logger log = LoggerFactory.getLogger(TxnMarkerChannel.class);

  /** The maximum number of transactions per request. */
  private static final int MAX_MARKERS = 500;

  /** The WriteTxnMarkers version that carries the transaction version (KIP-1228). */
  private static final int MAX_VERSION = 2;

  private final InterBrokerClient link;
  private final Executor loop;
  private final ApiVersionNegotiator apiVersion;
  private final ArrayDeque<PendingMarker> waiting = new ArrayDeque<>();
  private boolean requestInFlight;

  /** A transaction's marker for some of its partitions. */
  private record PendingMarker(
      TxnMarkers markers,
      List<TopicPartition> partitions,
      BiConsumer<TopicPartition, TxnMarkerOutcome> callback) {
    void completeAll(TxnMarkerOutcome outcome) {
      partitions.forEach(partition -> callback.accept(partition, outcome));
    }
  }

  /**
   * Creates a channel.
   *
   * @param loop the link's event loop
   */
  public TxnMarkerChannel(InterBrokerClient link, Executor loop) {
    this.link = link;
    this.loop = loop;
    this.apiVersion = new ApiVersionNegotiator(link, ApiKey.WRITE_TXN_MARKERS, MAX_VERSION);
  }

  /**
   * Queues markers for sending. Thread-safe.
   *
   * @param callback receives the outcome for each partition
   */
  void send(
      TxnMarkers markers,
      List<TopicPartition> partitions,
      BiConsumer<TopicPartition, TxnMarkerOutcome> callback) {
    loop.execute(
        () -> {
          waiting.add(new PendingMarker(markers, partitions, callback));
          sendNext();
        });
  }

  private void sendNext() {
    if (requestInFlight || waiting.isEmpty()) {
      return;
    }
    requestInFlight = true;
    apiVersion.negotiate(
        this::send,
        reason -> {
          log.debug(
              "Failed to negotiate the WriteTxnMarkers version, will retry reason={}", reason);
          requestInFlight = false;
          List<PendingMarker> failed = List.copyOf(waiting);
          waiting.clear();
          failed.forEach(pending -> pending.completeAll(TxnMarkerOutcome.RETRY));
        });
  }

  private void send(int version) {
    // The response identifies transactions only by producer id, so send one marker per producer.
    Map<Long, PendingMarker> sent = new HashMap<>();
    List<WritableTxnMarker> request = new ArrayList<>();
    while (!waiting.isEmpty()
        && request.size() < MAX_MARKERS
        && !sent.containsKey(waiting.element().markers.producerId())) {
      PendingMarker pending = waiting.remove();
      sent.put(pending.markers.producerId(), pending);
      request.add(encode(pending));
    }
    link.send(
        ApiKey.WRITE_TXN_MARKERS,
        version,
        new WriteTxnMarkers.Request(request),
        WriteTxnMarkers.Response.class,
        new InterBrokerCallback<WriteTxnMarkers.Response>() {
          @Override
          public void onResponse(WriteTxnMarkers.Response response) {
            response
                .markers()
                .forEach(result -> handleResult(result, sent.remove(result.producerId())));
            finishRequest(sent);
          }

          @Override
          public void onFailure(String reason) {
            log.debug("WriteTxnMarkers request failed, will retry reason={}", reason);
            finishRequest(sent);
          }
        });
  }

  private void finishRequest(Map<Long, PendingMarker> withoutResponse) {
    withoutResponse.values().forEach(pending -> pending.completeAll(TxnMarkerOutcome.RETRY));
    requestInFlight = false;
    sendNext();
  }

  private static void handleResult(
      WritableTxnMarkerResult result, @Nullable PendingMarker pending) {
    if (pending == null) {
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
    for (TopicPartition partition : pending.partitions) {
      ErrorCode error = errors.get(partition);
      pending.callback.accept(
          partition, error == null ? TxnMarkerOutcome.RETRY : TxnMarkerSender.outcomeOf(error));
    }
  }

  private static WritableTxnMarker encode(PendingMarker pending) {
    TxnMarkers markers = pending.markers;
    return new WritableTxnMarker(
        markers.producerId(),
        markers.epoch(),
        markers.committed(),
        TopicPartition.byTopic(pending.partitions).entrySet().stream()
            .map(topic -> new WritableTxnMarkerTopic(topic.getKey(), topic.getValue()))
            .toList(),
        markers.coordinatorEpoch(),
        markers.bumpsEpoch() ? TxnMarkers.TRANSACTION_V2 : 0);
  }
}
