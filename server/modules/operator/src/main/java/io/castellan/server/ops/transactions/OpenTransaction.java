package io.castellan.server.ops.transactions;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.castellan.server.kafkaclient.PartitionId;
import org.jspecify.annotations.Nullable;

/**
 * The part of an open transaction that is in one partition.
 *
 * @param transactionalId null if no coordinator names one for the producer
 * @param coordinator null unless the transaction is in progress or ending
 * @param records null if the partition has none yet, or the user may not read the topic
 */
public record OpenTransaction(
    Status status,
    @Nullable String transactionalId,
    long producerId,
    @JsonUnwrapped PartitionId partition,
    @Nullable Coordinator coordinator,
    @Nullable Records records) {

  /** Whether anything will end a transaction. */
  public enum Status {
    /** No coordinator has this partition in a transaction of the producer. Nothing will end it. */
    HANGING,
    /** Some coordinator is down, or the user may not see all transactional ids. */
    UNKNOWN,
    /** The producer may still commit. Otherwise the coordinator aborts it at its timeout. */
    IN_PROGRESS,
    /** The outcome is decided, and the coordinator is writing the markers. */
    ENDING
  }

  /** What the coordinator knows. */
  public record Coordinator(int broker, int producerEpoch, long startTimeMs, int timeoutMs) {}

  /**
   * What the partition's leader knows.
   *
   * @param blocked the offsets from {@code startOffset} on, which {@code read_committed} consumers
   *     cannot read
   * @param lastTimestamp of the last record, as the producer has set it
   */
  public record Records(
      long startOffset,
      long blocked,
      long lastTimestamp,
      int producerEpoch,
      int coordinatorEpoch) {}

  /** Returns when the transaction began or, if only the partition knows it, was last written to. */
  public long sinceMs() {
    return coordinator != null ? coordinator.startTimeMs : requireNonNull(records).lastTimestamp;
  }

  /** Returns the transaction in words, to follow "the". */
  public String describe() {
    return coordinator != null
        ? "transaction of " + transactionalId
        : "transaction of producer %d in %s at offset %d"
            .formatted(producerId, partition, requireNonNull(records).startOffset);
  }
}
