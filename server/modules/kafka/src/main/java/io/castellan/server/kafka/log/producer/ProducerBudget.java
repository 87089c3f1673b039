package io.castellan.server.kafka.log.producer;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.heap.StateBudget.Account;
import io.castellan.server.heap.StateKind;
import org.jspecify.annotations.Nullable;

/**
 * Counts a partition's producer ids in the state budget, and admits new ones. Owned by its lane.
 */
public final class ProducerBudget {
  /** A producer with all its retained batches, which need no further admission. */
  private static final int PRODUCER_BYTES = 340;

  /** A partition with fewer producers is not the target of a flood, and may use the last room. */
  private static final int FEW_PRODUCERS = 100;

  private static final ProducerStateManager.Rejection NO_ROOM =
      new ProducerStateManager.Rejection(
          ErrorCode.POLICY_VIOLATION,
          "The broker has no room for more producer ids. Reuse producers, lower producer.id.expiration.ms, or raise the broker's heap");

  private final ProducerStateManager producers;
  private final TxnVerificationState verifications;
  private final Account account;

  public ProducerBudget(
      ProducerStateManager producers, TxnVerificationState verifications, StateBudget budget) {
    this.producers = producers;
    this.verifications = verifications;
    this.account = budget.open(StateKind.PRODUCER_IDS);
    count();
  }

  /** Returns the rejection for a client's batch whose producer is new and has no room, or null. */
  public ProducerStateManager.@Nullable Rejection check(RecordBatch batch) {
    if (producers.get(batch.producerId()) != null) {
      return null;
    }
    boolean admitted =
        size() < FEW_PRODUCERS
            ? account.admitsGrowth(PRODUCER_BYTES)
            : account.admitsNew(PRODUCER_BYTES);
    return admitted ? null : NO_ROOM;
  }

  /** Counts the current producers. Touches nothing shared unless their number has changed. */
  public void count() {
    account.set(size() * PRODUCER_BYTES);
  }

  private long size() {
    return (long) producers.size() + verifications.size();
  }

  public void close() {
    account.close();
  }
}
