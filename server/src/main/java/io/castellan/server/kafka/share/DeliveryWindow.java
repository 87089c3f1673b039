package io.castellan.server.kafka.share;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The in-flight records of a share partition, from the share-partition start offset (SPSO) to the
 * share-partition end offset (SPEO). Every offset in that range has a state. Owned by its share
 * partition.
 */
final class DeliveryWindow {
  private final OffsetRuns<Delivery> deliveries = new OffsetRuns<>();
  private long start;
  private long end;

  /**
   * Restores a window from persisted state.
   *
   * @param start the share-partition start offset
   * @param known the persisted states from that offset on; offsets in the gaps were never delivered
   */
  DeliveryWindow(long start, List<StateBatch> known) {
    this.start = start;
    this.end = start;
    for (StateBatch batch : known) {
      if (batch.lastOffset() >= start) {
        cover(batch.lastOffset());
        deliveries.set(
            Math.max(batch.firstOffset(), start),
            batch.lastOffset(),
            Delivery.of(batch.state(), batch.deliveryCount()));
      }
    }
    advance();
  }

  /** Returns the share-partition start offset: the first record whose delivery is not complete. */
  long start() {
    return start;
  }

  /** Returns the offset after the last record that was ever acquired. */
  long end() {
    return end;
  }

  /** Returns the number of offsets in the window. */
  long size() {
    return end - start;
  }

  /** Returns the first available offset, or the end of the window if there is none. */
  long firstAvailable() {
    for (OffsetRuns.Run<Delivery> run : deliveries.all()) {
      if (run.value().isAvailable()) {
        return run.first();
      }
    }
    return end;
  }

  /** Returns the number of available records in the window. */
  long availableCount() {
    long count = 0;
    for (OffsetRuns.Run<Delivery> run : deliveries.all()) {
      if (run.value().isAvailable()) {
        count += run.size();
      }
    }
    return count;
  }

  /** Extends the window to include an offset. */
  private void cover(long lastOffset) {
    if (lastOffset >= end) {
      deliveries.set(end, lastOffset, Delivery.FRESH);
      end = lastOffset + 1;
    }
  }

  /**
   * Returns the states of an offset range. Offsets beyond the window are reported as undelivered.
   */
  List<OffsetRuns.Run<Delivery>> between(long first, long last) {
    List<OffsetRuns.Run<Delivery>> found = new ArrayList<>(deliveries.between(first, last));
    long from = Math.max(first, end);
    if (from <= last) {
      found.add(new OffsetRuns.Run<>(from, last, Delivery.FRESH));
    }
    return found;
  }

  /** Returns all states in the window, valid until the next change. */
  Collection<OffsetRuns.Run<Delivery>> all() {
    return deliveries.all();
  }

  /** Computes a record's new state from its current one. */
  interface Change {
    Delivery of(Delivery before);
  }

  /**
   * Updates the states of an offset range. Offsets before the window are complete and are ignored.
   */
  void update(long first, long last, Change change) {
    if (last < start) {
      return;
    }
    cover(last);
    deliveries.update(
        Math.max(first, start), last, before -> before == null ? null : change.of(before));
  }

  /** Archives the available records in a range without delivering them. */
  void skip(long first, long last) {
    update(first, last, before -> before.isAvailable() ? Delivery.SKIPPED : before);
  }

  /** Advances the start offset past completed records. */
  void advance() {
    OffsetRuns.Run<Delivery> first;
    while ((first = deliveries.first()) != null && isOver(first.value())) {
      start = first.last() + 1;
      deliveries.removeBelow(start);
    }
  }

  private static boolean isOver(Delivery delivery) {
    return delivery.state().isFinal() && delivery.next() == null;
  }

  /**
   * Moves the window up to the log start offset, dropping earlier records even if they are
   * acquired.
   */
  void startAt(long logStartOffset) {
    if (logStartOffset > start) {
      start = logStartOffset;
      end = Math.max(end, start);
      deliveries.removeBelow(start);
      advance();
    }
  }

  /**
   * Returns the number of records in the window that are complete, or will be once pending writes
   * commit.
   */
  int completeCount() {
    long count = 0;
    for (OffsetRuns.Run<Delivery> run : deliveries.all()) {
      RecordState next = run.value().next();
      if (next == null ? run.value().state().isFinal() : next.isFinal()) {
        count += run.size();
      }
    }
    return (int) Math.min(count, Integer.MAX_VALUE);
  }

  /**
   * Returns the earliest acquisition lock expiry; {@link Long#MAX_VALUE} if no record is acquired.
   */
  long firstLockEndMs() {
    long first = Long.MAX_VALUE;
    for (OffsetRuns.Run<Delivery> run : deliveries.all()) {
      if (run.value().isHeld()) {
        first = Math.min(first, run.value().lockedUntilMs());
      }
    }
    return first;
  }

  /** Returns the state of an offset; null if it is outside the window. */
  @Nullable Delivery at(long offset) {
    List<OffsetRuns.Run<Delivery>> found = deliveries.between(offset, offset);
    return found.isEmpty() ? null : found.get(0).value();
  }
}
