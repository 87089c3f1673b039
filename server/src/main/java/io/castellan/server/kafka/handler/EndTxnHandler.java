package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.EndTxn;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.shard.KeyedShards;
import io.castellan.server.kafka.txn.EndRequest;
import io.castellan.server.kafka.txn.EpochGrant;
import io.castellan.server.kafka.txn.ProducerIds;
import io.castellan.server.kafka.txn.TxnProducer;
import io.castellan.server.kafka.txn.TxnShard;

/**
 * Handles EndTxn: commits or aborts a producer's transaction (KIP-98). It responds once the
 * decision is durable, while the markers are still being written.
 *
 * <p>Versions 0 to 5. Version 2 adds {@code PRODUCER_FENCED}. In version 5 the response carries the
 * producer's next epoch, and a transaction that has not started can be aborted (KIP-890).
 */
public final class EndTxnHandler implements Handler<EndTxn.Request, EndTxn.Response> {
  private static final int FENCED_SINCE = 2;
  private static final int RAISING_SINCE = 5;

  private final EpochRequests epochs;

  /**
   * Creates the handler.
   *
   * @param ids provides a new producer ID when a producer's epoch is exhausted
   * @param transactions this broker's transaction coordinator shards
   */
  public EndTxnHandler(ProducerIds ids, KeyedShards<TxnShard> transactions) {
    this.epochs = new EpochRequests(ids, transactions);
  }

  @Override
  public void handle(
      RequestContext context, EndTxn.Request request, Answer<EndTxn.Response> answer) {
    if (request.transactionalId().isEmpty()) {
      send(answer, context, EpochGrant.refused(ErrorCode.INVALID_REQUEST));
      return;
    }
    if (!context.mayWithTransaction(Operation.WRITE, request.transactionalId())) {
      send(answer, context, EpochGrant.refused(ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED));
      return;
    }
    EndRequest asked =
        new EndRequest(
            new TxnProducer(
                request.transactionalId(), request.producerId(), request.producerEpoch()),
            request.committed(),
            context.version() >= RAISING_SINCE);
    epochs.submit(
        request.transactionalId(),
        (shard, spareId, whenDecided, nowMs, out) ->
            shard.end(asked.withSpare(spareId), whenDecided, nowMs, out),
        granted -> send(answer, context, granted));
  }

  private static void send(
      Answer<EndTxn.Response> answer, RequestContext context, EpochGrant granted) {
    answer.send(
        new EndTxn.Response(
            0,
            TxnErrors.code(granted.error(), context.version(), FENCED_SINCE),
            granted.producerId(),
            granted.epoch()));
  }
}
