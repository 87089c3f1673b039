package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.AddOffsetsToTxn;
import io.castellan.kafka.protocol.message.AddPartitionsToTxn;
import io.castellan.kafka.protocol.message.DescribeTransactions;
import io.castellan.kafka.protocol.message.EndTxn;
import io.castellan.kafka.protocol.message.ListTransactions;
import io.castellan.kafka.protocol.message.TxnOffsetCommit;
import java.util.List;

/** Sample transaction requests from a producer that the coordinator does not know. */
final class SampleTransactionRequests {
  private static final String ID = "transaction";
  private static final long PRODUCER = 4242;
  private static final short EPOCH = 0;

  private SampleTransactionRequests() {}

  /** Returns sample requests for a transaction API, or an empty list for any other API. */
  static List<? extends Record> of(ApiKey api) {
    return switch (api.displayName()) {
      case "AddPartitionsToTxn" ->
          List.of(addPartitions(SampleKafkaRequests.TOPIC, ID), addPartitions("unknown", ""));
      case "AddOffsetsToTxn" ->
          List.of(
              new AddOffsetsToTxn.Request(ID, PRODUCER, EPOCH, SampleKafkaRequests.GROUP),
              new AddOffsetsToTxn.Request("", PRODUCER, EPOCH, ""));
      case "EndTxn" ->
          List.of(
              new EndTxn.Request(ID, PRODUCER, EPOCH, true),
              new EndTxn.Request("", PRODUCER, EPOCH, false));
      case "TxnOffsetCommit" ->
          List.of(
              commit(SampleKafkaRequests.GROUP, SampleKafkaRequests.TOPIC),
              commit("", SampleKafkaRequests.TOPIC),
              commit(SampleKafkaRequests.GROUP, "unknown"));
      case "ListTransactions" ->
          List.of(
              new ListTransactions.Request(List.of(), List.of(), -1, null),
              new ListTransactions.Request(List.of("Ongoing", "What"), List.of(PRODUCER), 5, "a.*"),
              new ListTransactions.Request(List.of(), List.of(), -1, "("));
      case "DescribeTransactions" -> List.of(new DescribeTransactions.Request(List.of(ID, "")));
      default -> List.of();
    };
  }

  private static AddPartitionsToTxn.Request addPartitions(String topic, String id) {
    List<AddPartitionsToTxn.Request.Topic> topics =
        List.of(new AddPartitionsToTxn.Request.Topic(topic, List.of(0, 99)));
    return new AddPartitionsToTxn.Request(
        List.of(
            new AddPartitionsToTxn.Request.Transaction(id, PRODUCER, EPOCH, false, topics),
            new AddPartitionsToTxn.Request.Transaction(id, PRODUCER, EPOCH, true, topics)),
        id,
        PRODUCER,
        EPOCH,
        topics);
  }

  private static TxnOffsetCommit.Request commit(String group, String topic) {
    return new TxnOffsetCommit.Request(
        ID,
        group,
        PRODUCER,
        EPOCH,
        -1,
        "",
        null,
        List.of(
            new TxnOffsetCommit.Request.Topic(
                topic,
                Uuid.ZERO,
                List.of(new TxnOffsetCommit.Request.Partition(0, 5, -1, "note")))));
  }
}
