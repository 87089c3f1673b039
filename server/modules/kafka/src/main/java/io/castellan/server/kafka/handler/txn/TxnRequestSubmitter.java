package io.castellan.server.kafka.handler.txn;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.txn.core.ProducerIdAndEpochResult;
import io.castellan.server.kafka.txn.core.ProducerIdManager;
import io.castellan.server.kafka.txn.core.TransactionCoordinatorShard;
import java.util.function.Consumer;

/**
 * Submits InitProducerId and EndTxn requests to the transaction coordinator. If the coordinator
 * needs a new producer ID for a request, this class allocates one and resubmits the request.
 * Thread-safe.
 */
final class TxnRequestSubmitter {
  private final ProducerIdManager ids;
  private final CoordinatorRouter<TransactionCoordinatorShard> transactions;

  /**
   * A request to the transaction coordinator. It first runs without a new producer ID. If the
   * coordinator needs to assign one, an ID is allocated and the request runs again.
   */
  interface Request {
    /**
     * Runs this request on the lane of the transaction coordinator shard.
     *
     * @param newProducerId an unused producer ID, or -1 for none
     */
    void run(
        TransactionCoordinatorShard shard,
        long newProducerId,
        Consumer<ProducerIdAndEpochResult> callback,
        long nowMs,
        CoordinatorResult out);
  }

  TxnRequestSubmitter(
      ProducerIdManager ids, CoordinatorRouter<TransactionCoordinatorShard> transactions) {
    this.ids = ids;
    this.transactions = transactions;
  }

  /**
   * Submits a request to the transaction coordinator.
   *
   * @param callback receives the granted producer ID and epoch, or the error
   */
  void submit(
      String transactionalId, Request request, Consumer<ProducerIdAndEpochResult> callback) {
    submit(transactionalId, request, RecordBatch.NO_PRODUCER_ID, callback);
  }

  private void submit(
      String transactionalId,
      Request request,
      long newProducerId,
      Consumer<ProducerIdAndEpochResult> callback) {
    Consumer<ProducerIdAndEpochResult> onResult =
        result -> {
          if (result.needsProducerId()) {
            ids.next(id -> {
              if (id == null) {
                callback.accept(
                    ProducerIdAndEpochResult.forError(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS));
              } else {
                submit(transactionalId, request, id, callback);
              }
            });
          } else {
            callback.accept(result);
          }
        };
    transactions.submit(
        transactionalId,
        (shard, nowMs, out) -> request.run(shard, newProducerId, onResult, nowMs, out),
        error -> callback.accept(ProducerIdAndEpochResult.forError(error)));
  }
}
