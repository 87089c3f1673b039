package io.castellan.server.kafka.handler.txn;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DescribeTransactions;
import io.castellan.kafka.protocol.message.DescribeTransactions.Response.TopicData;
import io.castellan.kafka.protocol.message.DescribeTransactions.Response.TransactionState;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.handler.OrderedAsyncResultCollector;
import io.castellan.server.kafka.handler.RequestDeduplicator;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.security.ResourceType;
import io.castellan.server.kafka.txn.core.TransactionCoordinatorShard;
import io.castellan.server.kafka.txn.core.TransactionMetadata;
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
    implements KafkaApiHandler<DescribeTransactions.Request, DescribeTransactions.Response> {
  private final CoordinatorRouter<TransactionCoordinatorShard> transactions;

  public DescribeTransactionsHandler(CoordinatorRouter<TransactionCoordinatorShard> transactions) {
    this.transactions = transactions;
  }

  @Override
  public void handle(
      RequestContext context,
      DescribeTransactions.Request request,
      KafkaRequestResponder<DescribeTransactions.Response> responder) {
    RequestDeduplicator<String> deduplicator = RequestDeduplicator.of(request.transactionalIds());
    List<String> ids = deduplicator.distinct();
    OrderedAsyncResultCollector<TransactionState> outcomes =
        new OrderedAsyncResultCollector<>(
            ids.size(),
            states ->
                responder.send(
                    new DescribeTransactions.Response(0, deduplicator.expand(context, states))));
    for (int i = 0; i < ids.size(); i++) {
      int resultIndex = i;
      String id = ids.get(i);
      if (id.isEmpty()) {
        outcomes.set(resultIndex, errorResult(id, ErrorCode.INVALID_REQUEST));
        continue;
      }
      if (!context.authorizeTransactionalId(KafkaAclOperation.DESCRIBE, id)) {
        outcomes.set(resultIndex, errorResult(id, ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED));
        continue;
      }
      transactions.submit(
          id,
          (shard, nowMs, out) ->
              outcomes.set(resultIndex, describe(context, id, shard.transaction(id))),
          error -> outcomes.set(resultIndex, errorResult(id, error)));
    }
  }

  private static TransactionState describe(
      RequestContext context, String id, @Nullable TransactionMetadata transaction) {
    if (transaction == null) {
      return errorResult(id, ErrorCode.TRANSACTIONAL_ID_NOT_FOUND);
    }
    Map<String, List<Integer>> topics = new TreeMap<>();
    for (TopicPartition partition : transaction.partitions()) {
      if (!context.canDescribe(ResourceType.TOPIC, partition.topic())) {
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

  private static TransactionState errorResult(String id, ErrorCode error) {
    return new TransactionState(error.code(), id, "", 0, 0, 0, (short) 0, List.of());
  }
}
