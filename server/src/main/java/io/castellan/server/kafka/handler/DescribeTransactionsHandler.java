package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DescribeTransactions;
import io.castellan.kafka.protocol.message.DescribeTransactions.Response.TopicData;
import io.castellan.kafka.protocol.message.DescribeTransactions.Response.TransactionState;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.acl.ResourceType;
import io.castellan.server.kafka.shard.KeyedShards;
import io.castellan.server.kafka.txn.Transaction;
import io.castellan.server.kafka.txn.TxnShard;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Handles DescribeTransactions: returns the state and partitions of transactions by transactional
 * ID (KIP-664). Version 0.
 */
public final class DescribeTransactionsHandler
    implements Handler<DescribeTransactions.Request, DescribeTransactions.Response> {
  private final KeyedShards<TxnShard> transactions;

  public DescribeTransactionsHandler(KeyedShards<TxnShard> transactions) {
    this.transactions = transactions;
  }

  @Override
  public void handle(
      RequestContext context,
      DescribeTransactions.Request request,
      Answer<DescribeTransactions.Response> answer) {
    Repeats<String> named = Repeats.of(request.transactionalIds());
    List<String> ids = named.distinct();
    Outcomes<TransactionState> outcomes =
        new Outcomes<>(
            ids.size(),
            states ->
                answer.send(new DescribeTransactions.Response(0, named.expand(context, states))));
    for (int i = 0; i < ids.size(); i++) {
      int place = i;
      String id = ids.get(i);
      if (id.isEmpty()) {
        outcomes.set(place, without(id, ErrorCode.INVALID_REQUEST));
        continue;
      }
      if (!context.mayWithTransaction(Operation.DESCRIBE, id)) {
        outcomes.set(place, without(id, ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED));
        continue;
      }
      transactions.submit(
          id,
          (shard, nowMs, out) -> outcomes.set(place, describe(context, id, shard.transaction(id))),
          error -> outcomes.set(place, without(id, error)));
    }
  }

  private static TransactionState describe(
      RequestContext context, String id, @Nullable Transaction transaction) {
    if (transaction == null) {
      return without(id, ErrorCode.TRANSACTIONAL_ID_NOT_FOUND);
    }
    Map<String, List<Integer>> topics = new TreeMap<>();
    for (TopicPartition partition : transaction.partitions()) {
      if (!context.sees(ResourceType.TOPIC, partition.topic())) {
        continue;
      }
      topics
          .computeIfAbsent(partition.topic(), topic -> new ArrayList<>())
          .add(partition.partition());
    }
    return new TransactionState(
        ErrorCode.NONE.code(),
        id,
        transaction.state().text(),
        transaction.timeoutMs(),
        transaction.startMs(),
        transaction.producerId(),
        transaction.epoch(),
        topics.entrySet().stream().map(e -> new TopicData(e.getKey(), e.getValue())).toList());
  }

  private static TransactionState without(String id, ErrorCode error) {
    return new TransactionState(error.code(), id, "", 0, 0, 0, (short) 0, List.of());
  }
}
