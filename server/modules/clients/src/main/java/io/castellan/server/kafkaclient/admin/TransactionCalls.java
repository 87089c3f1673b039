package io.castellan.server.kafkaclient.admin;

import io.castellan.kafka.protocol.message.DescribeProducers;
import io.castellan.kafka.protocol.message.DescribeTransactions;
import io.castellan.kafka.protocol.message.ListTransactions;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.PartitionId;
import java.util.Collection;
import java.util.List;

/** The calls that inspect transactions (KIP-664). */
public final class TransactionCalls {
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

  public static KafkaCall<?, List<DescribeTransactions.Response.TransactionState>> describe(
      List<String> ids) {
    return KafkaCall.of(new DescribeTransactions.Request(ids), DescribeTransactions.Response.class)
        .map(DescribeTransactions.Response::transactionStates);
  }
}
