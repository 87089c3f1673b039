package io.castellan.server.kafka.share.partition;

import java.util.ArrayList;
import java.util.List;

/**
 * Acquires the available records among the fetched batches for one member, within the limits of the
 * request and the group. Each instance is used once.
 *
 * <p>A record that is redelivered often may be a poison record that makes the consumer fail its
 * whole batch. Once the delivery count reaches half the delivery limit, each attempt therefore
 * delivers fewer records at a time. The last attempt delivers a single record, as in Apache Kafka.
 */
final class ShareFetchRecordAcquirer {
  private final InFlightRecords window;
  private final ShareFetchAcquireParams request;
  private final SharePartitionConfig config;
  private final long lockDeadlineMs;
  private final List<AcquiredRecords> acquired = new ArrayList<>();
  private long remaining;
  private boolean finished;

  ShareFetchRecordAcquirer(
      InFlightRecords window,
      ShareFetchAcquireParams request,
      SharePartitionConfig config,
      long nowMs) {
    this.window = window;
    this.request = request;
    this.config = config;
    this.lockDeadlineMs = nowMs + config.lockDurationMs();
    this.remaining = request.maxRecords();
  }

  /**
   * Acquires records and returns their ranges.
   *
   * @param fetchOffset the offset from which the log was read
   * @param batches the batches read from that offset, in order
   */
  List<AcquiredRecords> acquire(long fetchOffset, List<RecordBatchOffsetRange> batches) {
    long next = Math.max(fetchOffset, window.start());
    for (RecordBatchOffsetRange batch : batches) {
      boolean full = next >= window.end() && window.size() >= config.maxLocks();
      if (finished || remaining <= 0 || full) {
        break;
      }
      if (batch.lastOffset() < next) {
        continue;
      }
      // offsets between batches were removed by compaction
      window.skip(next, batch.firstOffset() - 1);
      long first = Math.max(batch.firstOffset(), next);
      if (batch.skipped()) {
        window.skip(first, batch.lastOffset());
      } else {
        acquireRange(first, batch.lastOffset());
      }
      next = batch.lastOffset() + 1;
    }
    window.advance();
    return acquired;
  }

  private void acquireRange(long first, long last) {
    for (OffsetRangeMap.Range<InFlightState> range : window.between(first, last)) {
      if (finished || (request.strictRecordLimit() && remaining <= 0)) {
        return;
      }
      if (range.value().isAvailable()) {
        acquireRange(range);
      }
    }
  }

  private void acquireRange(OffsetRangeMap.Range<InFlightState> range) {
    long size = request.strictRecordLimit() ? Math.min(range.size(), remaining) : range.size();
    if (range.first() >= window.end()) {
      long freeSlots = config.maxLocks() - window.size();
      // The limit share.partition.max.record.locks may be exceeded in order to acquire a whole
      // batch. However, the number of in-flight records never exceeds twice that limit.
      size =
          Math.min(
              size,
              request.strictRecordLimit() || freeSlots <= 0
                  ? freeSlots
                  : freeSlots + config.maxLocks());
    }
    size = throttleRedelivery(range.value().deliveryCount(), size);
    if (size <= 0) {
      finished = true;
      return;
    }
    long last = range.first() + size - 1;
    window.update(
        range.first(), last, before -> before.acquiredBy(request.memberId(), lockDeadlineMs));
    addAcquired(range.first(), last, (short) (range.value().deliveryCount() + 1));
    remaining -= size;
  }

  /**
   * Returns how many records with the given delivery count one share fetch may acquire. The number
   * shrinks as the count nears the delivery limit, to isolate a poison record.
   */
  private long throttleRedelivery(int deliveryCount, long size) {
    int limit = config.deliveryLimit();
    int half = (limit + 1) / 2;
    if (deliveryCount == 0 || deliveryCount < half) {
      return size;
    }
    finished = true;
    if (deliveryCount >= limit - 1) {
      return acquired.isEmpty() ? Math.min(size, 1) : 0;
    }
    return Math.min(size, Math.max(1, size >> (deliveryCount - half + 1)));
  }

  private void addAcquired(long first, long last, short deliveryCount) {
    int lastIndex = acquired.size() - 1;
    AcquiredRecords previous = lastIndex < 0 ? null : acquired.get(lastIndex);
    if (previous != null
        && previous.lastOffset() + 1 == first
        && previous.deliveryCount() == deliveryCount
        && previous.count() < request.batchSize()) {
      acquired.set(lastIndex, new AcquiredRecords(previous.firstOffset(), last, deliveryCount));
    } else {
      acquired.add(new AcquiredRecords(first, last, deliveryCount));
    }
  }
}
