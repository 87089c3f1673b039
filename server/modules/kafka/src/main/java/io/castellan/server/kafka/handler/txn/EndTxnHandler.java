package io.castellan.server.kafka.handler.txn;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.EndTxn;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.handler.LegacyTransactionErrorMapper;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.txn.core.EndTxnParams;
import io.castellan.server.kafka.txn.core.ProducerIdAndEpochResult;
import io.castellan.server.kafka.txn.core.ProducerIdManager;
import io.castellan.server.kafka.txn.core.TransactionCoordinatorShard;
import io.castellan.server.kafka.txn.core.TxnProducer;

/**
 * Handles EndTxn: commits or aborts a producer's transaction (KIP-98). It responds once the
 * decision is durable, while the markers are still being written.
 *
 * <p>Versions 0 to 5. Version 2 adds {@code PRODUCER_FENCED}. In version 5 the response carries the
 * producer's next epoch, and a transaction that has not started can be aborted (KIP-890).
 */
public final class EndTxnHandler implements KafkaApiHandler<EndTxn.Request, EndTxn.Response> {
  private static final int FENCED_SINCE = 2;
  private static final int EPOCH_BUMP_SINCE = 5;

  private final TxnRequestSubmitter submitter;

  /**
   * Creates the handler.
   *
   * @param ids provides a new producer ID when a producer's epoch is exhausted
   * @param transactions this broker's transaction coordinator shards
   */
  public EndTxnHandler(
      ProducerIdManager ids, CoordinatorRouter<TransactionCoordinatorShard> transactions) {
    this.submitter = new TxnRequestSubmitter(ids, transactions);
  }

  @Override
  public void handle(
      RequestContext context,
      EndTxn.Request request,
      KafkaRequestResponder<EndTxn.Response> responder) {
    if (request.transactionalId().isEmpty()) {
      send(responder, context, ProducerIdAndEpochResult.forError(ErrorCode.INVALID_REQUEST));
      return;
    }
    if (!context.authorizeTransactionalId(KafkaAclOperation.WRITE, request.transactionalId())) {
      send(
          responder,
          context,
          ProducerIdAndEpochResult.forError(ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED));
      return;
    }
    EndTxnParams endRequest =
        new EndTxnParams(
            new TxnProducer(
                request.transactionalId(), request.producerId(), request.producerEpoch()),
            request.committed(),
            context.version() >= EPOCH_BUMP_SINCE);
    submitter.submit(
        request.transactionalId(),
        (shard, newProducerId, onResult, nowMs, out) ->
            shard.endTransaction(
                endRequest.withSpareProducerId(newProducerId), onResult, nowMs, out),
        result -> send(responder, context, result));
  }

  private static void send(
      KafkaRequestResponder<EndTxn.Response> responder,
      RequestContext context,
      ProducerIdAndEpochResult result) {
    responder.send(
        new EndTxn.Response(
            0,
            LegacyTransactionErrorMapper.code(result.error(), context.version(), FENCED_SINCE),
            result.producerId(),
            result.epoch()));
  }
}
