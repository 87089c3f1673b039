package io.castellan.server.kafka.share.partition;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;

/**
 * Acquires the available records among the fetched batches for one member, within the limits of the
 * request and the group. Each instance is used once.
 *
 * <p>Records are redelivered by {@link InFlightBatch}, as in Apache Kafka. A record that has had
 * half of its deliveries, and at least two, is <em>throttled</em>, because it may be a poison
 * record that makes the consumer fail all that came with it. Invariants:
 *
 * <ul>
 *   <li>Records are acquired in offset order, and no available one is skipped.
 *   <li>Only throttling, a strict record limit or the end of the read divides a batch.
 *   <li>A throttled record shares a fetch only with records of its own batch: at most half of the
 *       batch's original size, and half as many on each later delivery. Its last delivery is alone.
 * </ul>
 */
final class ShareFetchRecordAcquirer {
  private final InFlightRecords window;
  private final ShareFetchAcquireParams request;
  private final SharePartitionConfig config;
  private final long lockDeadlineMs;
  private final int throttleThreshold;

  /** The log batches that end at or after the next offset to examine. */
  private final ArrayDeque<RecordBatchOffsetRange> fetched = new ArrayDeque<>();

  private final List<AcquiredRecords> acquired = new ArrayList<>();
  private long acquiredCount;

  ShareFetchRecordAcquirer(
      InFlightRecords window,
      ShareFetchAcquireParams request,
      SharePartitionConfig config,
      long nowMs) {
    this.window = window;
    this.request = request;
    this.config = config;
    this.lockDeadlineMs = nowMs + config.lockDurationMs();
    this.throttleThreshold = Math.max(2, (config.deliveryLimit() + 1) / 2);
  }

  /**
   * Acquires records and returns their ranges.
   *
   * @param fetchOffset the offset from which the log was read
   * @param batches the batches read from that offset, in order
   */
  List<AcquiredRecords> acquire(long fetchOffset, List<RecordBatchOffsetRange> batches) {
    fetched.addAll(batches);
    long next = Math.max(fetchOffset, window.start());
    while (!fetched.isEmpty()
        && acquiredCount < request.maxRecords()
        && (next < window.end() || window.size() < config.maxLocks())) {
      RecordBatchOffsetRange head = fetched.getFirst();
      if (head.lastOffset() < next) {
        fetched.removeFirst();
      } else if (head.firstOffset() > next) {
        // A gap that compaction left may be far longer than the limit on in-flight records.
        window.skip(next, head.firstOffset() - 1);
        next = head.firstOffset();
      } else {
        InFlightBatch batch = batchAt(next);
        long last = Math.min(batch.last(), fetched.getLast().lastOffset());
        skipUndeliverable(next, last);
        if (!acquireFrom(batch, next, last)) {
          break;
        }
        next = last + 1;
      }
    }
    window.advance();
    return acquired;
  }

  /** Returns the in-flight batch that contains the offset, which starts a new one if necessary. */
  private InFlightBatch batchAt(long offset) {
    InFlightBatch known = window.batchFrom(offset);
    if (known != null && known.first() <= offset) {
      return known;
    }
    long wanted = request.maxRecords() - acquiredCount;
    long softEnd = Math.max(window.end(), window.start() + config.maxLocks());
    long hardEnd = softEnd;
    if (!request.strictRecordLimit()) {
      wanted = Math.min(wanted, request.batchSize());
      // A whole log batch may exceed share.partition.max.record.locks, up to twice that limit.
      hardEnd = Math.max(softEnd, window.start() + 2L * config.maxLocks());
    }
    long last = roundUpToLogBatch(Math.min(offset + wanted, softEnd) - 1);
    InFlightBatch batch =
        new InFlightBatch(offset, Math.min(last, (known == null ? hardEnd : known.first()) - 1));
    window.add(batch);
    return batch;
  }

  private long roundUpToLogBatch(long offset) {
    for (RecordBatchOffsetRange batch : fetched) {
      if (batch.lastOffset() >= offset) {
        return batch.firstOffset() <= offset ? batch.lastOffset() : offset;
      }
    }
    return fetched.getLast().lastOffset();
  }

  /** Archives the offsets of aborted transactions, and those between log batches. */
  private void skipUndeliverable(long first, long last) {
    long next = first;
    for (RecordBatchOffsetRange batch : fetched) {
      if (batch.firstOffset() > last) {
        break;
      }
      if (!batch.skipped()) {
        window.skip(next, batch.firstOffset() - 1);
        next = batch.lastOffset() + 1;
      }
    }
    window.skip(next, last);
  }

  /** Acquires from the fetched part of a batch, and returns whether later batches may follow. */
  private boolean acquireFrom(InFlightBatch batch, long first, long last) {
    List<OffsetRangeMap.Range<InFlightState>> available =
        window.between(first, last).stream().filter(range -> range.value().isAvailable()).toList();
    boolean throttled =
        available.stream().anyMatch(range -> range.value().deliveryCount() >= throttleThreshold);
    if (throttled && acquiredCount > 0) {
      return false;
    }
    long limit = request.strictRecordLimit() ? request.maxRecords() : Long.MAX_VALUE;
    for (OffsetRangeMap.Range<InFlightState> range : available) {
      int deliveryCount = range.value().deliveryCount();
      limit = Math.min(limit, fetchLimit(batch, deliveryCount));
      if (acquiredCount >= limit) {
        break;
      }
      long count = Math.min(range.size(), limit - acquiredCount);
      long lastAcquired = range.first() + count - 1;
      window.update(
          range.first(),
          lastAcquired,
          before -> before.acquiredBy(request.memberId(), lockDeadlineMs));
      acquired.add(new AcquiredRecords(range.first(), lastAcquired, (short) (deliveryCount + 1)));
      acquiredCount += count;
    }
    return !throttled;
  }

  /** Returns how many records a fetch may have if one of them was already delivered this often. */
  private long fetchLimit(InFlightBatch batch, int deliveryCount) {
    if (deliveryCount < throttleThreshold) {
      return Long.MAX_VALUE;
    }
    return deliveryCount >= config.deliveryLimit() - 1
        ? 1
        : Math.max(1, batch.size() >> (deliveryCount - throttleThreshold + 1));
  }
}
