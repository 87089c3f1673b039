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
import io.castellan.server.kafka.txn.core.TxnMarkerOutcome;
import io.castellan.server.kafka.txn.core.TxnMarkers;
import io.castellan.server.kafkaclient.BrokerClient;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends WriteTxnMarkers requests to one other broker. Markers are batched by a {@link
 * InterBrokerRequestBatcher}.
 */
public final class TxnMarkerChannel {
  /** The WriteTxnMarkers version that carries the transaction version (KIP-1228). */
  private static final int MAX_VERSION = 2;

  private final InterBrokerRequestBatcher<Long, PendingMarker, WriteTxnMarkers.Response> channel;

  /**
   * A transaction marker that is waiting to be sent to a broker, with the partitions to which that
   * broker must write it.
   */
  private record PendingMarker(
      TxnMarkers markers,
      List<TopicPartition> partitions,
      BiConsumer<TopicPartition, TxnMarkerOutcome> callback) {}

  /**
   * Creates a channel that sends transaction markers to one broker.
   *
   * @param loop the event loop that owns {@code client}
   */
  public TxnMarkerChannel(BrokerClient client, Executor loop) {
    this.channel = new InterBrokerRequestBatcher<>(client, loop, new MarkerProtocol());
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
    channel.submit(new PendingMarker(markers, partitions, callback));
  }

  private static final class MarkerProtocol
      implements InterBrokerRequestBatcher.Protocol<Long, PendingMarker, WriteTxnMarkers.Response> {
    @Override
    public ApiKey api() {
      return ApiKey.WRITE_TXN_MARKERS;
    }

    @Override
    public int maxVersion() {
      return MAX_VERSION;
    }

    @Override
    public Class<WriteTxnMarkers.Response> responseType() {
      return WriteTxnMarkers.Response.class;
    }

    @Override
    public Long keyOf(PendingMarker pending) {
      return pending.markers.producerId();
    }

    @Override
    public Record buildRequest(Collection<PendingMarker> entries) {
      return new WriteTxnMarkers.Request(entries.stream().map(TxnMarkerChannel::encode).toList());
    }

    @Override
    public void handleResponse(
        WriteTxnMarkers.Response response, Map<Long, PendingMarker> inFlight) {
      response
          .markers()
          .forEach(result -> handleResult(result, inFlight.remove(result.producerId())));
    }

    @Override
    public void fail(PendingMarker pending) {
      pending.partitions.forEach(
          partition -> pending.callback.accept(partition, TxnMarkerOutcome.RETRY));
    }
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
