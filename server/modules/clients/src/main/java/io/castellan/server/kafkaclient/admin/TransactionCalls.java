package io.castellan.server.kafkaclient.admin;

import io.castellan.kafka.protocol.message.DescribeProducers;
import io.castellan.kafka.protocol.message.DescribeTransactions;
import io.castellan.kafka.protocol.message.InitProducerId;
import io.castellan.kafka.protocol.message.ListTransactions;
import io.castellan.kafka.protocol.message.WriteTxnMarkers;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.PartitionId;
import java.util.Collection;
import java.util.List;

/** The calls that inspect and abort transactions (KIP-664). */
public final class TransactionCalls {
  /** The state of a transaction whose outcome is not decided. */
  public static final String ONGOING = "Ongoing";

  private TransactionCalls() {}

  /** Asks a leader for the producers of its partitions. */
  public static KafkaCall<?, DescribeProducers.Response> producers(Collection<PartitionId> ids) {
    var topics = PartitionId.byTopic(ids, DescribeProducers.Request.TopicRequest::new);
    return KafkaCall.of(new DescribeProducers.Request(topics), DescribeProducers.Response.class);
  }

  /** Asks a coordinator for the transactions of some producers. */
  public static KafkaCall<?, ListTransactions.Response> list(List<Long> producerIds) {
    var request = new ListTransactions.Request(List.of(), producerIds, -1, null);
    return KafkaCall.of(request, ListTransactions.Response.class);
  }

  /** Asks a coordinator for the transactions that have begun and not yet ended. */
  public static KafkaCall<?, ListTransactions.Response> listOpen() {
    var states = List.of(ONGOING, "PrepareCommit", "PrepareAbort", "PrepareEpochFence");
    var request = new ListTransactions.Request(states, List.of(), -1, null);
    return KafkaCall.of(request, ListTransactions.Response.class);
  }

  public static KafkaCall<?, List<DescribeTransactions.Response.TransactionState>> describe(
      List<String> ids) {
    return KafkaCall.of(new DescribeTransactions.Request(ids), DescribeTransactions.Response.class)
        .map(DescribeTransactions.Response::transactionStates);
  }

  /** Asks a coordinator to fence a transactional id's producer, which aborts its transaction. */
  public static KafkaCall<?, AdminError> fence(String transactionalId, int timeoutMs) {
    var request = new InitProducerId.Request(transactionalId, timeoutMs, -1, (short) -1);
    return KafkaCall.of(request, InitProducerId.Response.class)
        .map(response -> AdminError.of(response.errorCode(), null));
  }

  /** Asks a leader to write an abort marker, as a coordinator would. */
  public static KafkaCall<?, AdminError> abort(
      PartitionId id, long producerId, short producerEpoch, int coordinatorEpoch) {
    var topics =
        PartitionId.byTopic(List.of(id), WriteTxnMarkers.Request.WritableTxnMarkerTopic::new);
    var marker =
        new WriteTxnMarkers.Request.WritableTxnMarker(
            producerId, producerEpoch, false, topics, coordinatorEpoch, (byte) 0);
    return KafkaCall.of(
            new WriteTxnMarkers.Request(List.of(marker)), WriteTxnMarkers.Response.class)
        .map(response ->
            AdminError.only(
                response.markers().stream()
                    .flatMap(each -> each.topics().stream())
                    .flatMap(topic -> topic.partitions().stream())
                    .toList(),
                partition -> AdminError.of(partition.errorCode(), null)));
  }
}
