package io.castellan.server.kafka.share;

import java.util.ArrayList;
import java.util.List;

/**
 * Acquires the available records among the fetched batches for one member, within the limits of the
 * request and the group. Each instance is used once.
 *
 * <p>A record with a high delivery count may be a poison record that makes its whole batch fail.
 * From half the delivery limit on, such records are therefore delivered in shrinking batches, and
 * alone on the last attempt, as in Apache Kafka.
 */
final class Acquisition {
  private final DeliveryWindow window;
  private final AcquireWish wish;
  private final ShareSettings settings;
  private final long untilMs;
  private final List<AcquiredRecords> acquired = new ArrayList<>();
  private long left;
  private boolean over;

  Acquisition(DeliveryWindow window, AcquireWish wish, ShareSettings settings, long nowMs) {
    this.window = window;
    this.wish = wish;
    this.settings = settings;
    this.untilMs = nowMs + settings.lockMs();
    this.left = wish.maxRecords();
  }

  /**
   * Acquires records and returns their ranges.
   *
   * @param fetchOffset the offset from which the log was read
   * @param batches the batches read from that offset, in order
   */
  List<AcquiredRecords> run(long fetchOffset, List<FetchedBatch> batches) {
    long next = Math.max(fetchOffset, window.start());
    for (FetchedBatch batch : batches) {
      boolean full = next >= window.end() && window.size() >= settings.maxLocks();
      if (over || left <= 0 || full) {
        break;
      }
      if (batch.lastOffset() < next) {
        continue;
      }
      window.skip(next, batch.firstOffset() - 1); // the gap was removed by compaction
      long first = Math.max(batch.firstOffset(), next);
      if (batch.skipped()) {
        window.skip(first, batch.lastOffset());
      } else {
        take(first, batch.lastOffset());
      }
      next = batch.lastOffset() + 1;
    }
    window.advance();
    return acquired;
  }

  private void take(long first, long last) {
    for (OffsetRuns.Run<Delivery> run : window.between(first, last)) {
      if (over || (wish.exact() && left <= 0)) {
        return;
      }
      if (run.value().isAvailable()) {
        take(run);
      }
    }
  }

  private void take(OffsetRuns.Run<Delivery> run) {
    long size = wish.exact() ? Math.min(run.size(), left) : run.size();
    if (run.first() >= window.end()) {
      long room = settings.maxLocks() - window.size();
      // A batch is acquired whole even if it exceeds the lock limit, unless it is huge.
      size = Math.min(size, wish.exact() || room <= 0 ? room : room + settings.maxLocks());
    }
    size = cautious(run.value().count(), size);
    if (size <= 0) {
      over = true;
      return;
    }
    long last = run.first() + size - 1;
    window.update(run.first(), last, before -> before.acquiredBy(wish.memberId(), untilMs));
    tell(run.first(), last, (short) (run.value().count() + 1));
    left -= size;
  }

  /** Returns how many records with the given delivery count may be acquired together. */
  private long cautious(int count, long size) {
    int limit = settings.deliveryLimit();
    int half = (limit + 1) / 2;
    if (count == 0 || count < half) {
      return size;
    }
    over = true;
    if (count >= limit - 1) {
      return acquired.isEmpty() ? Math.min(size, 1) : 0;
    }
    return Math.min(size, Math.max(1, size >> (count - half + 1)));
  }

  private void tell(long first, long last, short count) {
    int at = acquired.size() - 1;
    AcquiredRecords before = at < 0 ? null : acquired.get(at);
    if (before != null
        && before.lastOffset() + 1 == first
        && before.deliveryCount() == count
        && before.count() < wish.batchSize()) {
      acquired.set(at, new AcquiredRecords(before.firstOffset(), last, count));
    } else {
      acquired.add(new AcquiredRecords(first, last, count));
    }
  }
}
