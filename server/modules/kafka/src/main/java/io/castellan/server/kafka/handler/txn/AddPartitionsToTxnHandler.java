package io.castellan.server.kafka.handler.txn;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.AddPartitionsToTxn;
import io.castellan.kafka.protocol.message.AddPartitionsToTxn.Request.Topic;
import io.castellan.kafka.protocol.message.AddPartitionsToTxn.Request.Transaction;
import io.castellan.kafka.protocol.message.AddPartitionsToTxn.Response.PartitionResult;
import io.castellan.kafka.protocol.message.AddPartitionsToTxn.Response.Result;
import io.castellan.kafka.protocol.message.AddPartitionsToTxn.Response.TopicResult;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.handler.LegacyTransactionErrorMapper;
import io.castellan.server.kafka.handler.OrderedAsyncResultCollector;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.txn.core.TransactionCoordinatorShard;
import io.castellan.server.kafka.txn.core.TxnProducer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Handles AddPartitionsToTxn: adds partitions to a producer's transaction. Adding the first
 * partition starts the transaction (KIP-98). If any partition does not exist, none is added.
 *
 * <p>Versions 0 to 5. Version 2 adds {@code PRODUCER_FENCED}. From version 4 the request comes from
 * partition leaders and covers several transactions. A leader either verifies that a partition is
 * in the transaction or adds it. If a leader adds it, the producer epoch is bumped when the
 * transaction ends (KIP-890). Version 5 returns {@code TRANSACTION_ABORTABLE} for a partition that
 * is not in the transaction.
 */
public final class AddPartitionsToTxnHandler
    implements KafkaApiHandler<AddPartitionsToTxn.Request, AddPartitionsToTxn.Response> {
  private static final int FENCED_SINCE = 2;
  private static final int BATCHED_SINCE = 4;
  private static final int ABORTABLE_SINCE = 5;

  private final CoordinatorRouter<TransactionCoordinatorShard> transactions;
  private final Supplier<ClusterImage> cluster;

  public AddPartitionsToTxnHandler(
      CoordinatorRouter<TransactionCoordinatorShard> transactions, Supplier<ClusterImage> cluster) {
    this.transactions = transactions;
    this.cluster = cluster;
  }

  @Override
  public void handle(
      RequestContext context,
      AddPartitionsToTxn.Request request,
      KafkaRequestResponder<AddPartitionsToTxn.Response> responder) {
    int version = context.version();
    if (version < BATCHED_SINCE) {
      Transaction transaction =
          new Transaction(
              request.v3AndBelowTransactionalId(),
              request.v3AndBelowProducerId(),
              request.v3AndBelowProducerEpoch(),
              false,
              request.v3AndBelowTopics());
      handleTransaction(
          context,
          transaction,
          topics ->
              responder.send(new AddPartitionsToTxn.Response(0, (short) 0, List.of(), topics)));
      return;
    }
    List<Transaction> all = request.transactions();
    OrderedAsyncResultCollector<Result> results =
        new OrderedAsyncResultCollector<>(
            all.size(),
            done -> responder.send(new AddPartitionsToTxn.Response(0, (short) 0, done, List.of())));
    for (int i = 0; i < all.size(); i++) {
      int resultIndex = i;
      String id = all.get(i).transactionalId();
      handleTransaction(
          context, all.get(i), topics -> results.set(resultIndex, new Result(id, topics)));
    }
  }

  private void handleTransaction(
      RequestContext context, Transaction transaction, Consumer<List<TopicResult>> responder) {
    int version = context.version();
    Function<ErrorCode, List<TopicResult>> errorForAll =
        error ->
            results(
                transaction,
                partition -> LegacyTransactionErrorMapper.code(error, version, FENCED_SINCE));
    if (transaction.transactionalId().isEmpty()) {
      responder.accept(errorForAll.apply(ErrorCode.INVALID_REQUEST));
      return;
    }
    // From version 4 on, only brokers send this request.
    if (version >= BATCHED_SINCE && !context.authorizeCluster(KafkaAclOperation.CLUSTER_ACTION)) {
      responder.accept(errorForAll.apply(ErrorCode.CLUSTER_AUTHORIZATION_FAILED));
      return;
    }
    if (version < BATCHED_SINCE
        && !context.authorizeTransactionalId(
            KafkaAclOperation.WRITE, transaction.transactionalId())) {
      responder.accept(errorForAll.apply(ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED));
      return;
    }
    TxnProducer producer =
        new TxnProducer(
            transaction.transactionalId(), transaction.producerId(), transaction.producerEpoch());
    if (transaction.verifyOnly()) {
      transactions.submit(
          transaction.transactionalId(),
          (shard, nowMs, out) ->
              out.respond(responder, verify(shard, producer, transaction, version)),
          error -> responder.accept(errorForAll.apply(error)));
      return;
    }
    ClusterImage image = cluster.get();
    List<TopicPartition> partitions = partitions(transaction);
    Set<String> denied = new HashSet<>();
    for (Topic topic : transaction.topics()) {
      // From version 4 on, this request comes from a broker that has already authorized the
      // producer, so skip the topic ACL check.
      if (version < BATCHED_SINCE
          && !context.authorizeTopic(KafkaAclOperation.WRITE, topic.name())) {
        denied.add(topic.name());
      }
    }
    if (!denied.isEmpty()
        || partitions.stream().anyMatch(partition -> isMissing(image, partition))) {
      responder.accept(
          results(transaction, partition -> partitionError(image, denied, partition).code()));
      return;
    }
    transactions.submit(
        transaction.transactionalId(),
        (shard, nowMs, out) ->
            shard.addPartitions(
                producer,
                partitions,
                version >= BATCHED_SINCE,
                error -> responder.accept(errorForAll.apply(error)),
                nowMs,
                out),
        error -> responder.accept(errorForAll.apply(error)));
  }

  private static List<TopicResult> verify(
      TransactionCoordinatorShard shard,
      TxnProducer producer,
      Transaction transaction,
      int version) {
    return results(
        transaction,
        partition -> {
          ErrorCode error = shard.verify(producer, partition);
          return (error == ErrorCode.TRANSACTION_ABORTABLE && version < ABORTABLE_SINCE
                  ? ErrorCode.INVALID_TXN_STATE
                  : error)
              .code();
        });
  }

  /**
   * Returns the error code for one partition of a request that is rejected because at least one of
   * its partitions is unauthorized or unknown.
   */
  private static ErrorCode partitionError(
      ClusterImage image, Set<String> denied, TopicPartition partition) {
    if (denied.contains(partition.topic())) {
      return ErrorCode.TOPIC_AUTHORIZATION_FAILED;
    }
    return isMissing(image, partition)
        ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
        : ErrorCode.OPERATION_NOT_ATTEMPTED;
  }

  private static boolean isMissing(ClusterImage image, TopicPartition partition) {
    return image.partition(partition.topic(), partition.partition()) == null;
  }

  private static List<TopicPartition> partitions(Transaction transaction) {
    List<TopicPartition> partitions = new ArrayList<>();
    for (Topic topic : transaction.topics()) {
      topic.partitions().forEach(p -> partitions.add(new TopicPartition(topic.name(), p)));
    }
    return partitions;
  }

  private static List<TopicResult> results(
      Transaction transaction, Function<TopicPartition, Short> code) {
    List<TopicResult> topics = new ArrayList<>(transaction.topics().size());
    for (Topic topic : transaction.topics()) {
      List<PartitionResult> partitions = new ArrayList<>(topic.partitions().size());
      for (int p : topic.partitions()) {
        partitions.add(new PartitionResult(p, code.apply(new TopicPartition(topic.name(), p))));
      }
      topics.add(new TopicResult(topic.name(), partitions));
    }
    return topics;
  }
}
