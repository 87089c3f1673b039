package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.AddOffsetsToTxn;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.group.OffsetsTopic;
import io.castellan.server.kafka.shard.KeyedShards;
import io.castellan.server.kafka.txn.TxnProducer;
import io.castellan.server.kafka.txn.TxnShard;
import java.util.List;
import java.util.function.IntSupplier;

/**
 * Handles AddOffsetsToTxn: adds the group's {@code __consumer_offsets} partition to a producer's
 * transaction (KIP-98).
 *
 * <p>Versions 0 to 4. Version 2 adds {@code PRODUCER_FENCED}.
 */
public final class AddOffsetsToTxnHandler
    implements Handler<AddOffsetsToTxn.Request, AddOffsetsToTxn.Response> {
  private static final int FENCED_SINCE = 2;

  private final KeyedShards<TxnShard> transactions;
  private final IntSupplier offsetsPartitions;

  /**
   * Creates the handler.
   *
   * @param offsetsPartitions supplies the partition count that {@code __consumer_offsets} has, or
   *     will have once created
   */
  public AddOffsetsToTxnHandler(KeyedShards<TxnShard> transactions, IntSupplier offsetsPartitions) {
    this.transactions = transactions;
    this.offsetsPartitions = offsetsPartitions;
  }

  @Override
  public void handle(
      RequestContext context,
      AddOffsetsToTxn.Request request,
      Answer<AddOffsetsToTxn.Response> answer) {
    if (request.transactionalId().isEmpty()) {
      send(answer, context, ErrorCode.INVALID_REQUEST);
      return;
    }
    if (!context.mayWithTransaction(Operation.WRITE, request.transactionalId())) {
      send(answer, context, ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
      return;
    }
    if (!context.mayWithGroup(Operation.READ, request.groupId())) {
      send(answer, context, ErrorCode.GROUP_AUTHORIZATION_FAILED);
      return;
    }
    TopicPartition offsets =
        new TopicPartition(
            OffsetsTopic.NAME,
            KeyedShards.partitionOf(request.groupId(), offsetsPartitions.getAsInt()));
    TxnProducer producer =
        new TxnProducer(request.transactionalId(), request.producerId(), request.producerEpoch());
    transactions.submit(
        request.transactionalId(),
        (shard, nowMs, out) ->
            shard.addPartitions(
                producer,
                List.of(offsets),
                false,
                error -> send(answer, context, error),
                nowMs,
                out),
        error -> send(answer, context, error));
  }

  private static void send(
      Answer<AddOffsetsToTxn.Response> answer, RequestContext context, ErrorCode error) {
    answer.send(
        new AddOffsetsToTxn.Response(0, TxnErrors.code(error, context.version(), FENCED_SINCE)));
  }
}
