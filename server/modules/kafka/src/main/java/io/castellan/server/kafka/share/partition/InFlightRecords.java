package io.castellan.server.kafka.share.partition;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The in-flight records of a share partition, from the share-partition start offset (SPSO) to the
 * share-partition end offset (SPEO). Every offset in that range has a state. Owned by its share
 * partition.
 */
final class InFlightRecords {
  private final OffsetRangeMap<InFlightState> states = new OffsetRangeMap<>();

  /** The batches by last offset. Offsets that were never delivered may be in none. */
  private final TreeMap<Long, InFlightBatch> batches = new TreeMap<>();

  private long start;
  private long end;

  /**
   * Restores the in-flight records from persisted state.
   *
   * @param start the share-partition start offset
   * @param storedBatches the persisted states from that offset on; offsets between these batches
   *     were never delivered
   */
  InFlightRecords(long start, List<SharePartitionStateBatch> storedBatches) {
    this.start = start;
    this.end = start;
    for (SharePartitionStateBatch batch : storedBatches) {
      if (batch.lastOffset() >= start) {
        add(new InFlightBatch(batch.firstOffset(), batch.lastOffset()));
        states.set(
            Math.max(batch.firstOffset(), start),
            batch.lastOffset(),
            InFlightState.of(batch.state(), batch.deliveryCount()));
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

  /**
   * Returns the number of in-flight offsets, from the share-partition start offset to its end
   * offset.
   */
  long size() {
    return end - start;
  }

  /**
   * Returns the first in-flight offset that is available for delivery, or the share-partition end
   * offset if there is none.
   */
  long firstAvailable() {
    for (OffsetRangeMap.Range<InFlightState> range : states.all()) {
      if (range.value().isAvailable()) {
        return range.first();
      }
    }
    return end;
  }

  /** Returns the number of in-flight records that are available for delivery. */
  long availableCount() {
    long count = 0;
    for (OffsetRangeMap.Range<InFlightState> range : states.all()) {
      if (range.value().isAvailable()) {
        count += range.size();
      }
    }
    return count;
  }

  int batchCount() {
    return batches.size();
  }

  /** Returns the batch that contains the offset, or else the next one, or null. */
  @Nullable InFlightBatch batchFrom(long offset) {
    Map.Entry<Long, InFlightBatch> entry = batches.ceilingEntry(offset);
    return entry == null ? null : entry.getValue();
  }

  /** Adds a batch, whose new offsets become available. */
  void add(InFlightBatch batch) {
    batches.put(batch.last(), batch);
    extendTo(batch.last());
  }

  /**
   * Returns the offset after the next {@code count} available records and the rest of their batch.
   */
  long offsetAfter(long count) {
    long missing = count;
    for (OffsetRangeMap.Range<InFlightState> range : states.all()) {
      if (range.value().isAvailable()) {
        if (missing <= range.size()) {
          long last = range.first() + missing - 1;
          InFlightBatch batch = batchFrom(last);
          return (batch != null && batch.first() <= last ? batch.last() : last) + 1;
        }
        missing -= range.size();
      }
    }
    return end + missing;
  }

  /**
   * Advances the share-partition end offset so that the in-flight range includes the given offset.
   */
  private void extendTo(long lastOffset) {
    if (lastOffset >= end) {
      states.set(end, lastOffset, InFlightState.UNDELIVERED);
      end = lastOffset + 1;
    }
  }

  /**
   * Returns the delivery states of an offset range. Offsets beyond the share-partition end offset
   * are reported as undelivered.
   */
  List<OffsetRangeMap.Range<InFlightState>> between(long first, long last) {
    List<OffsetRangeMap.Range<InFlightState>> found = new ArrayList<>(states.between(first, last));
    long from = Math.max(first, end);
    if (from <= last) {
      found.add(new OffsetRangeMap.Range<>(from, last, InFlightState.UNDELIVERED));
    }
    return found;
  }

  /**
   * Returns the delivery states of all in-flight records. The result is valid until the next
   * change.
   */
  Collection<OffsetRangeMap.Range<InFlightState>> all() {
    return states.all();
  }

  /** A function that computes a record's new delivery state from its current delivery state. */
  interface StateUpdate {
    InFlightState apply(InFlightState before);
  }

  /**
   * Updates the delivery states of an offset range. Offsets below the share-partition start offset
   * are complete and are ignored.
   */
  void update(long first, long last, StateUpdate change) {
    if (last < Math.max(first, start)) {
      return;
    }
    extendTo(last);
    states.update(
        Math.max(first, start), last, before -> before == null ? null : change.apply(before));
  }

  /** Archives the available records in a range without delivering them. */
  void skip(long first, long last) {
    update(first, last, before -> before.isAvailable() ? InFlightState.SKIPPED : before);
  }

  /** Advances the start offset past completed records. */
  void advance() {
    OffsetRangeMap.Range<InFlightState> first;
    while ((first = states.first()) != null && isComplete(first.value())) {
      start = first.last() + 1;
      states.removeBelow(start);
    }
    batches.headMap(start).clear();
  }

  private static boolean isComplete(InFlightState inFlight) {
    return inFlight.state().isFinal() && inFlight.pendingState() == null;
  }

  /**
   * Advances the share-partition start offset to the log start offset, dropping earlier records
   * even if they are acquired.
   */
  void onLogStartOffset(long logStartOffset) {
    if (logStartOffset > start) {
      start = logStartOffset;
      end = Math.max(end, start);
      states.removeBelow(start);
      advance();
    }
  }

  /**
   * Returns the number of in-flight records whose delivery is complete, or will be once the pending
   * state writes commit.
   */
  int completeCount() {
    long count = 0;
    for (OffsetRangeMap.Range<InFlightState> range : states.all()) {
      RecordState next = range.value().pendingState();
      if (next == null ? range.value().state().isFinal() : next.isFinal()) {
        count += range.size();
      }
    }
    return (int) Math.min(count, Integer.MAX_VALUE);
  }

  /**
   * Returns the earliest acquisition lock expiry; {@link Long#MAX_VALUE} if no record is acquired.
   */
  long earliestLockExpiryMs() {
    long first = Long.MAX_VALUE;
    for (OffsetRangeMap.Range<InFlightState> range : states.all()) {
      if (range.value().isAcquired()) {
        first = Math.min(first, range.value().lockedUntilMs());
      }
    }
    return first;
  }
}
