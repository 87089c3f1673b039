package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.server.kafka.shard.Effects;
import io.castellan.server.kafka.shard.KeyedShards;
import io.castellan.server.kafka.txn.EpochGrant;
import io.castellan.server.kafka.txn.ProducerIds;
import io.castellan.server.kafka.txn.TxnShard;
import java.util.function.Consumer;

/**
 * Submits InitProducerId and EndTxn requests to the transaction coordinator, and resubmits one with
 * a new producer ID if it turns out to need one. Thread-safe.
 */
final class EpochRequests {
  private final ProducerIds ids;
  private final KeyedShards<TxnShard> transactions;

  /** A coordinator operation that can be run again. */
  interface Request {
    /**
     * Runs the operation on the shard's lane.
     *
     * @param spareId an unused producer ID, or -1 for none
     */
    void run(TxnShard shard, long spareId, Consumer<EpochGrant> answer, long nowMs, Effects out);
  }

  EpochRequests(ProducerIds ids, KeyedShards<TxnShard> transactions) {
    this.ids = ids;
    this.transactions = transactions;
  }

  /**
   * Submits a request.
   *
   * @param answer receives the granted producer ID and epoch, or the error
   */
  void submit(String transactionalId, Request request, Consumer<EpochGrant> answer) {
    submit(transactionalId, request, RecordBatch.NO_PRODUCER_ID, answer);
  }

  private void submit(
      String transactionalId, Request request, long spareId, Consumer<EpochGrant> answer) {
    Consumer<EpochGrant> whenDecided =
        granted -> {
          if (granted.wantsId()) {
            ids.next(
                id -> {
                  if (id == null) {
                    answer.accept(EpochGrant.refused(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS));
                  } else {
                    submit(transactionalId, request, id, answer);
                  }
                });
          } else {
            answer.accept(granted);
          }
        };
    transactions.submit(
        transactionalId,
        (shard, nowMs, out) -> request.run(shard, spareId, whenDecided, nowMs, out),
        error -> answer.accept(EpochGrant.refused(error)));
  }
}
