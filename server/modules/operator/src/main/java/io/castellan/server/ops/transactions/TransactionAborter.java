package io.castellan.server.ops.transactions;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DescribeTransactions.Response.TransactionState;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.server.config.RetryBackoff;
import io.castellan.server.failure.OperationException;
import io.castellan.server.kafkaclient.ClusterClient;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.PartitionId;
import io.castellan.server.kafkaclient.admin.TransactionCalls;
import io.castellan.server.lane.Clock;
import io.castellan.server.ops.client.KafkaClusterClient;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Aborts a transaction that a {@link TransactionSearch} has found. The user may have looked at it
 * for minutes, so it is checked again first.
 */
public record TransactionAborter(KafkaClusterClient kafka) {
  private static final RetryBackoff BACKOFF = new RetryBackoff(50, 500);

  /** Returns what the abort will cost, or throws if the transaction must not be aborted. */
  public static String risk(OpenTransaction open) {
    return switch (open.status()) {
      case HANGING ->
          "No coordinator will end the %s. An abort discards its records in this partition, even if it was committed in others."
              .formatted(open.describe());
      case IN_PROGRESS ->
          "The %s does not hang: its producer may still commit it. An abort discards its records in all partitions, and fences that producer."
              .formatted(open.describe());
      case ENDING ->
          throw OperationException.conflict(
              "The %s is already ending. If that lasts, check that its partitions have leaders and enough in-sync replicas."
                  .formatted(open.describe()));
      case UNKNOWN ->
          throw OperationException.conflict(
              "The %s may still be in progress, and a part of such a transaction must not be aborted."
                  .formatted(open.describe()));
    };
  }

  /** Aborts a hanging transaction in its partition, and one that is in progress everywhere. */
  public void abort(OpenTransaction open) {
    if (open.coordinator() == null) {
      writeMarker(open);
    } else {
      fence(open, open.coordinator());
    }
  }

  private void writeMarker(OpenTransaction seen) {
    PartitionId id = seen.partition();
    Metadata.Response metadata = kafka.metadata(List.of(id.topic()));
    List<String> gaps = new ArrayList<>();
    OpenTransaction.Records records =
        new TransactionSearch(kafka, metadata, gaps::add, gaps::add)
            .hanging(() -> Long.MAX_VALUE).stream()
                .filter(now -> now.producerId() == seen.producerId() && now.partition().equals(id))
                .map(now -> requireNonNull(now.records()))
                .filter(now -> now.startOffset() == requireNonNull(seen.records()).startOffset())
                .findAny()
                .orElseThrow(() ->
                    OperationException.conflict(
                        gaps.isEmpty()
                            ? "The " + seen.describe() + " no longer hangs, and was left alone."
                            : gaps.get(0)));
    // A producer that has never ended a transaction here has the coordinator epoch -1.
    var marker =
        TransactionCalls.abort(
            id,
            seen.producerId(),
            (short) records.producerEpoch(),
            Math.max(0, records.coordinatorEpoch()));
    kafka
        .send(kafka.leaders(metadata.topics()).get(id).id(), marker)
        .check("abort the " + seen.describe());
  }

  /** Does what a new producer with the same id does. It stops once the transaction has ended. */
  private void fence(OpenTransaction open, OpenTransaction.Coordinator seen) {
    String id = requireNonNull(open.transactionalId());
    String attempt = "abort the " + open.describe();
    long deadlineMs = Clock.SYSTEM.monotonicMs() + ClusterClient.ADMIN_TIMEOUT_MS;
    boolean sent = false;
    for (int polls = 1; Clock.SYSTEM.monotonicMs() < deadlineMs; polls++) {
      TransactionState now =
          kafka.send(seen.broker(), TransactionCalls.describe(List.of(id))).get(0);
      ClusterException.check(now.errorCode(), null, attempt);
      String state = now.transactionState();
      boolean same = now.transactionStartTimeMs() == seen.startTimeMs();
      if (same && state.equals(TransactionCalls.ONGOING)) {
        kafka
            .send(seen.broker(), TransactionCalls.fence(id, seen.timeoutMs()))
            .ignoring(
                ErrorCode.CONCURRENT_TRANSACTIONS) // The abort has begun, or must be repeated.
            .check(attempt);
        sent = true;
      } else if (same && state.endsWith("Commit")) {
        throw OperationException.conflict("The " + open.describe() + " was committed meanwhile.");
      } else if (sent && (state.equals("Empty") || (same && state.equals("CompleteAbort")))) {
        return;
      } else if (!sent || !same) {
        throw OperationException.conflict(
            "The " + open.describe() + " has ended meanwhile, and may have been committed.");
      }
      pause(polls);
    }
    throw OperationException.unavailable(
        "The abort of the %s has not finished. Check that its partitions have leaders and enough in-sync replicas."
            .formatted(open.describe()));
  }

  private static void pause(int polls) {
    try {
      TimeUnit.MILLISECONDS.sleep(BACKOFF.delayMs(polls));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw OperationException.unavailable("Castellan is shutting down.");
    }
  }
}
