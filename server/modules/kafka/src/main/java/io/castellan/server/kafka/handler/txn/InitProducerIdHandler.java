package io.castellan.server.kafka.handler.txn;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.InitProducerId;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.handler.LegacyTransactionErrorMapper;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.security.ResourceType;
import io.castellan.server.kafka.txn.core.InitProducerIdParams;
import io.castellan.server.kafka.txn.core.ProducerIdAndEpochResult;
import io.castellan.server.kafka.txn.core.ProducerIdManager;
import io.castellan.server.kafka.txn.core.TransactionCoordinatorShard;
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
    implements KafkaApiHandler<InitProducerId.Request, InitProducerId.Response> {
  private static final int FENCED_SINCE = 4;

  private final ProducerIdManager ids;
  private final TxnRequestSubmitter submitter;
  private final int maxTimeoutMs;

  /**
   * Creates the handler.
   *
   * @param ids allocates producer IDs
   * @param transactions this broker's transaction coordinator shards
   * @param maxTimeoutMs the value of {@code transaction.max.timeout.ms}
   */
  public InitProducerIdHandler(
      ProducerIdManager ids,
      CoordinatorRouter<TransactionCoordinatorShard> transactions,
      int maxTimeoutMs) {
    this.ids = ids;
    this.submitter = new TxnRequestSubmitter(ids, transactions);
    this.maxTimeoutMs = maxTimeoutMs;
  }

  @Override
  public void handle(
      RequestContext context,
      InitProducerId.Request request,
      KafkaRequestResponder<InitProducerId.Response> responder) {
    ErrorCode authorizationError = authorize(context, request.transactionalId());
    ErrorCode rejection =
        authorizationError == ErrorCode.NONE ? validate(request) : authorizationError;
    if (rejection != ErrorCode.NONE) {
      send(responder, context, ProducerIdAndEpochResult.forError(rejection));
      return;
    }
    String transactionalId = request.transactionalId();
    if (transactionalId == null) {
      ids.next(id ->
          send(
              responder,
              context,
              id == null
                  ? ProducerIdAndEpochResult.forError(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS)
                  : new ProducerIdAndEpochResult(ErrorCode.NONE, id, (short) 0, false)));
      return;
    }
    InitProducerIdParams initRequest =
        new InitProducerIdParams(
            transactionalId,
            request.transactionTimeoutMs(),
            request.producerId(),
            request.producerEpoch(),
            RecordBatch.NO_PRODUCER_ID);
    submitter.submit(
        transactionalId,
        (shard, newProducerId, onResult, nowMs, out) ->
            shard.initProducerId(
                initRequest.withSpareProducerId(newProducerId), onResult, nowMs, out),
        granted -> send(responder, context, granted));
  }

  private static ErrorCode authorize(RequestContext context, @Nullable String transactionalId) {
    if (transactionalId != null) {
      return context.authorizeTransactionalId(KafkaAclOperation.WRITE, transactionalId)
          ? ErrorCode.NONE
          : ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED;
    }
    // WRITE on any topic also permits idempotent writes (KIP-679).
    boolean allowed =
        context
                .authorizer()
                .authorizeByResourceType(
                    context.connection(), KafkaAclOperation.WRITE, ResourceType.TOPIC)
            || context.authorizeCluster(KafkaAclOperation.IDEMPOTENT_WRITE);
    return allowed ? ErrorCode.NONE : ErrorCode.CLUSTER_AUTHORIZATION_FAILED;
  }

  private ErrorCode validate(InitProducerId.Request request) {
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
      KafkaRequestResponder<InitProducerId.Response> responder,
      RequestContext context,
      ProducerIdAndEpochResult result) {
    responder.send(
        new InitProducerId.Response(
            0,
            LegacyTransactionErrorMapper.code(result.error(), context.version(), FENCED_SINCE),
            result.producerId(),
            result.epoch()));
  }
}
