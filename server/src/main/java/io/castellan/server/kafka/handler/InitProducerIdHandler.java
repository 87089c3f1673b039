package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.InitProducerId;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.acl.ResourceType;
import io.castellan.server.kafka.shard.KeyedShards;
import io.castellan.server.kafka.txn.EpochGrant;
import io.castellan.server.kafka.txn.InitRequest;
import io.castellan.server.kafka.txn.ProducerIds;
import io.castellan.server.kafka.txn.TxnShard;
import org.jspecify.annotations.Nullable;

/**
 * Handles InitProducerId (KIP-98). An idempotent producer gets the next producer ID with epoch 0. A
 * transactional producer gets its ID and epoch from the coordinator, which fences earlier producers
 * with the same transactional ID.
 *
 * <p>Versions 0 to 5. Version 3 lets a producer bump the epoch of its existing ID (KIP-360).
 * Version 4 adds {@code PRODUCER_FENCED}. If no producer ID block is available, {@code
 * COORDINATOR_LOAD_IN_PROGRESS} makes the client retry.
 */
public final class InitProducerIdHandler
    implements Handler<InitProducerId.Request, InitProducerId.Response> {
  private static final int FENCED_SINCE = 4;

  private final ProducerIds ids;
  private final EpochRequests epochs;
  private final int maxTimeoutMs;

  /**
   * Creates the handler.
   *
   * @param ids allocates producer IDs
   * @param transactions this broker's transaction coordinator shards
   * @param maxTimeoutMs the value of {@code transaction.max.timeout.ms}
   */
  public InitProducerIdHandler(
      ProducerIds ids, KeyedShards<TxnShard> transactions, int maxTimeoutMs) {
    this.ids = ids;
    this.epochs = new EpochRequests(ids, transactions);
    this.maxTimeoutMs = maxTimeoutMs;
  }

  @Override
  public void handle(
      RequestContext context,
      InitProducerId.Request request,
      Answer<InitProducerId.Response> answer) {
    ErrorCode denied = denied(context, request.transactionalId());
    ErrorCode refusal = denied == ErrorCode.NONE ? check(request) : denied;
    if (refusal != ErrorCode.NONE) {
      send(answer, context, EpochGrant.refused(refusal));
      return;
    }
    String transactionalId = request.transactionalId();
    if (transactionalId == null) {
      ids.next(
          id ->
              send(
                  answer,
                  context,
                  id == null
                      ? EpochGrant.refused(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS)
                      : new EpochGrant(ErrorCode.NONE, id, (short) 0, false)));
      return;
    }
    InitRequest asked =
        new InitRequest(
            transactionalId,
            request.transactionTimeoutMs(),
            request.producerId(),
            request.producerEpoch(),
            RecordBatch.NO_PRODUCER_ID);
    epochs.submit(
        transactionalId,
        (shard, spareId, whenDecided, nowMs, out) ->
            shard.init(asked.withSpare(spareId), whenDecided, nowMs, out),
        granted -> send(answer, context, granted));
  }

  private static ErrorCode denied(RequestContext context, @Nullable String transactionalId) {
    if (transactionalId != null) {
      return context.mayWithTransaction(Operation.WRITE, transactionalId)
          ? ErrorCode.NONE
          : ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
    }
    // WRITE on any topic also permits idempotent writes (KIP-679).
    boolean allowed =
        context.authorizer().allowsAny(context.connection(), Operation.WRITE, ResourceType.TOPIC)
            || context.mayInCluster(Operation.IDEMPOTENT_WRITE);
    return allowed ? ErrorCode.NONE : ErrorCode.CLUSTER_AUTHORIZATION_FAILED;
  }

  private ErrorCode check(InitProducerId.Request request) {
    boolean hasId = request.producerId() != RecordBatch.NO_PRODUCER_ID;
    boolean hasEpoch = request.producerEpoch() != RecordBatch.NO_PRODUCER_EPOCH;
    if (hasId != hasEpoch) {
      return ErrorCode.INVALID_REQUEST;
    }
    String transactionalId = request.transactionalId();
    if (transactionalId == null) {
      return ErrorCode.NONE;
    }
    if (transactionalId.isEmpty()) {
      return ErrorCode.INVALID_REQUEST;
    }
    int timeoutMs = request.transactionTimeoutMs();
    return timeoutMs > 0 && timeoutMs <= maxTimeoutMs
        ? ErrorCode.NONE
        : ErrorCode.INVALID_TRANSACTION_TIMEOUT;
  }

  private static void send(
      Answer<InitProducerId.Response> answer, RequestContext context, EpochGrant result) {
    answer.send(
        new InitProducerId.Response(
            0,
            TxnErrors.code(result.error(), context.version(), FENCED_SINCE),
            result.producerId(),
            result.epoch()));
  }
}
