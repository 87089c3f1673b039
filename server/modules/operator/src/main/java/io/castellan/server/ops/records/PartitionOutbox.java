package io.castellan.server.ops.records;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.PartitionId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The unacknowledged records of one partition, and the rules of an idempotent producer (KIP-98). It
 * does no I/O.
 *
 * <p>A record keeps its sequence number through all retries. After an error, nothing is sent until
 * all responses are in, and then the oldest batch goes alone. So does the first after a pause,
 * because a leader without state for this producer accepts any sequence, and a second batch could
 * overtake a refused one.
 */
final class PartitionOutbox {
  static final int BATCH_BYTES = 256 << 10;

  /** A leader recognizes a duplicate among this many of a producer's last batches. */
  private static final int WINDOW = 5;

  /**
   * The refusals that a part of the batch may not get. Old brokers call an invalid record corrupt.
   */
  private static final Set<ErrorCode> DIVISIBLE =
      Set.of(
          ErrorCode.MESSAGE_TOO_LARGE,
          ErrorCode.RECORD_LIST_TOO_LARGE,
          ErrorCode.INVALID_RECORD,
          ErrorCode.INVALID_TIMESTAMP,
          ErrorCode.CORRUPT_MESSAGE);

  /** Records with consecutive sequence numbers. */
  static final class Batch {
    final List<OutgoingRecord> records;
    final int sequence;
    final int weight;
    private boolean inFlight;
    private boolean sentAsOldest;
    private boolean acknowledged;

    /** Whether an attempt has failed in a way that does not exclude an append. */
    private boolean inDoubt;

    private @Nullable ClusterException error;

    private Batch(List<OutgoingRecord> records, int sequence) {
      this.records = records;
      this.sequence = sequence;
      weight = records.stream().mapToInt(OutgoingRecord::weight).sum();
    }

    private Batch part(int from, int to) {
      var part =
          new Batch(
              List.copyOf(records.subList(from, to)),
              RecordBatch.incrementSequence(sequence, from));
      part.inDoubt = inDoubt;
      return part;
    }
  }

  final PartitionId id;
  private final Deque<OutgoingRecord> queue = new ArrayDeque<>();
  private final Deque<Batch> batches = new ArrayDeque<>();
  private int maxBatchBytes = BATCH_BYTES;
  private int nextSequence;
  private long queuedBytes;
  private long queuedSinceMs;
  private int inFlight;
  private int brokerId = -1;
  private boolean pipelines;
  private long acknowledgedRecords;

  PartitionOutbox(PartitionId id) {
    this.id = id;
  }

  void add(OutgoingRecord record, long nowMs) {
    if (queue.isEmpty()) {
      queuedSinceMs = nowMs;
    }
    queue.add(record);
    queuedBytes += record.weight();
  }

  /**
   * Returns the next batch for a leader, or null if none may go now.
   *
   * @param dueMs a batch that is not full goes only if it has waited since this time
   */
  @Nullable Batch next(int leaderId, long dueMs) {
    if (inFlight > 0 && (!pipelines || leaderId != brokerId)) {
      return null;
    }
    Batch batch = null;
    int earlier = 0;
    for (Batch each : batches) {
      if (!each.inFlight && !each.acknowledged) {
        batch = each;
        break;
      }
      earlier++;
    }
    if (earlier >= WINDOW) {
      return null;
    }
    if (batch == null) {
      if (queue.isEmpty() || (queuedBytes < maxBatchBytes && queuedSinceMs > dueMs)) {
        return null;
      }
      batch = cut();
    }
    batch.inFlight = true;
    batch.sentAsOldest = earlier == 0;
    batch.error = null;
    brokerId = leaderId;
    inFlight++;
    return batch;
  }

  private Batch cut() {
    List<OutgoingRecord> records = new ArrayList<>();
    long bytes = 0;
    do {
      bytes += queue.element().weight();
      records.add(queue.remove());
    } while (!queue.isEmpty() && bytes + queue.element().weight() <= maxBatchBytes);
    queuedBytes -= bytes;
    var batch = new Batch(records, nextSequence);
    nextSequence = RecordBatch.incrementSequence(nextSequence, records.size());
    batches.add(batch);
    return batch;
  }

  /**
   * Takes the result of an attempt.
   *
   * @param error null for an acknowledgment
   * @return once all responses are in, the oldest batch's error, unless that batch can be sent
   *     again at once
   */
  @Nullable ClusterException onResult(Batch batch, @Nullable ClusterException error) {
    inFlight--;
    batch.inFlight = false;
    if (error == null || error.error() == ErrorCode.DUPLICATE_SEQUENCE_NUMBER) {
      batch.acknowledged = true;
      acknowledgedRecords += batch.records.size();
    } else {
      batch.error = error;
      // Even NOT_LEADER_OR_FOLLOWER can follow an append, while the leader waits for its followers.
      batch.inDoubt |=
          error.error() == ErrorCode.UNKNOWN_SERVER_ERROR
              || (isTransient(error) && error.error() != ErrorCode.NOT_ENOUGH_REPLICAS);
    }
    while (!batches.isEmpty() && batches.element().acknowledged) {
      batches.remove();
    }
    pipelines =
        batch.acknowledged && !isEmpty() && batches.stream().allMatch(each -> each.error == null);

    Batch oldest = batches.peek();
    // The error of a batch that went behind another may be only a consequence of that one's.
    if (inFlight > 0 || oldest == null || oldest.error == null || !oldest.sentAsOldest) {
      return null;
    }
    int count = oldest.records.size();
    if (count == 1 || !DIVISIBLE.contains(oldest.error.error())) {
      return oldest.error;
    }
    // Halving finds the topic's size limit, which the user may not describe, or the line at fault.
    batches.remove();
    batches.addFirst(oldest.part(count / 2, count));
    batches.addFirst(oldest.part(0, count / 2));
    maxBatchBytes = Math.min(maxBatchBytes, oldest.weight / 2);
    return null;
  }

  static boolean isTransient(ClusterException failure) {
    return failure.error().isRetriable() && !DIVISIBLE.contains(failure.error());
  }

  /** Drops the records after a line that have never been sent. */
  void dropAfter(long line) {
    while (!queue.isEmpty() && queue.getLast().line() > line) {
      queuedBytes -= queue.removeLast().weight();
    }
  }

  boolean isEmpty() {
    return queue.isEmpty() && batches.isEmpty();
  }

  boolean isSending() {
    return inFlight > 0;
  }

  /** Returns the first line that is not acknowledged. There must be one. */
  long oldestLine() {
    return (batches.isEmpty() ? queue.element() : batches.element().records.get(0)).line();
  }

  long acknowledgedRecords() {
    return acknowledgedRecords;
  }

  /** Returns the number of records that may or may not be in the log. */
  long recordsInDoubt() {
    return batches.stream()
        .filter(each -> !each.acknowledged && (each.inDoubt || each.inFlight))
        .mapToLong(each -> each.records.size())
        .sum();
  }

  /** Returns the weight of the records that it holds. */
  long weight() {
    long bytes = queuedBytes;
    for (Batch batch : batches) {
      bytes += batch.weight;
    }
    return bytes;
  }
}
