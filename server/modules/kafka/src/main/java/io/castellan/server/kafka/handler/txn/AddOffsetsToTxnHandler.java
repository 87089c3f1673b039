package io.castellan.server.kafka.handler.txn;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.AddOffsetsToTxn;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.group.ConsumerOffsetsTopic;
import io.castellan.server.kafka.handler.LegacyTransactionErrorMapper;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.txn.core.TransactionCoordinatorShard;
import io.castellan.server.kafka.txn.core.TxnProducer;
import java.util.List;
import java.util.function.IntSupplier;

/**
 * Handles AddOffsetsToTxn: adds the group's {@code __consumer_offsets} partition to a producer's
 * transaction (KIP-98).
 *
 * <p>Versions 0 to 4. Version 2 adds {@code PRODUCER_FENCED}.
 */
public final class AddOffsetsToTxnHandler
    implements KafkaApiHandler<AddOffsetsToTxn.Request, AddOffsetsToTxn.Response> {
  private static final int FENCED_SINCE = 2;

  private final CoordinatorRouter<TransactionCoordinatorShard> transactions;
  private final IntSupplier offsetsPartitions;

  /**
   * Creates the handler.
   *
   * @param offsetsPartitions supplies the partition count that {@code __consumer_offsets} has, or
   *     will have once created
   */
  public AddOffsetsToTxnHandler(
      CoordinatorRouter<TransactionCoordinatorShard> transactions, IntSupplier offsetsPartitions) {
    this.transactions = transactions;
    this.offsetsPartitions = offsetsPartitions;
  }

  @Override
  public void handle(
      RequestContext context,
      AddOffsetsToTxn.Request request,
      KafkaRequestResponder<AddOffsetsToTxn.Response> responder) {
    if (request.transactionalId().isEmpty()) {
      send(responder, context, ErrorCode.INVALID_REQUEST);
      return;
    }
    if (!context.authorizeTransactionalId(KafkaAclOperation.WRITE, request.transactionalId())) {
      send(responder, context, ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
      return;
    }
    if (!context.authorizeGroup(KafkaAclOperation.READ, request.groupId())) {
      send(responder, context, ErrorCode.GROUP_AUTHORIZATION_FAILED);
      return;
    }
    TopicPartition offsets =
        new TopicPartition(
            ConsumerOffsetsTopic.NAME,
            CoordinatorRouter.partitionOf(request.groupId(), offsetsPartitions.getAsInt()));
    TxnProducer producer =
        new TxnProducer(request.transactionalId(), request.producerId(), request.producerEpoch());
    transactions.submit(
        request.transactionalId(),
        (shard, nowMs, out) ->
            shard.addPartitions(
                producer,
                List.of(offsets),
                false,
                error -> send(responder, context, error),
                nowMs,
                out),
        error -> send(responder, context, error));
  }

  private static void send(
      KafkaRequestResponder<AddOffsetsToTxn.Response> responder,
      RequestContext context,
      ErrorCode error) {
    responder.send(
        new AddOffsetsToTxn.Response(
            0, LegacyTransactionErrorMapper.code(error, context.version(), FENCED_SINCE)));
  }
}
