package io.castellan.server.kafka.share.partition;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Tracks records that are being written to the dead-letter topic (KIP-1191). Their ARCHIVING state
 * is persisted first, so the next partition leader repeats the write if this leader fails. Records
 * may thus appear twice in the dead-letter topic, but are not lost in a failover. Owned by its
 * share partition.
 */
final class DeadLetterWriteTracker {
  private final InFlightRecords window;

  /** The offsets that members acknowledged with REJECT while this broker was leader. */
  private final Set<Long> rejected = new HashSet<>();

  private final Set<Long> inFlight = new HashSet<>();

  DeadLetterWriteTracker(InFlightRecords window) {
    this.window = window;
  }

  /**
   * Remembers whether a member acknowledged these offsets with REJECT. Called before the
   * acknowledgement is written to the share coordinator, so the write may still fail.
   */
  void onAcknowledged(long first, long last, boolean isRejected) {
    for (long offset = first; offset <= last; offset++) {
      if (isRejected) {
        rejected.add(offset);
      } else {
        rejected.remove(offset);
      }
    }
  }

  /** Returns the records that have entered the ARCHIVING state since the last call. */
  List<DeadLetterOffsetRange> pollNew() {
    List<DeadLetterOffsetRange> ranges = new ArrayList<>();
    for (OffsetRangeMap.Range<InFlightState> range : window.all()) {
      if (range.value().isArchiving()) {
        pollNew(range, ranges);
      }
    }
    return ranges;
  }

  private void pollNew(
      OffsetRangeMap.Range<InFlightState> range, List<DeadLetterOffsetRange> ranges) {
    long first = range.first();
    while (first <= range.last()) {
      boolean isRejected = rejected.contains(first);
      long next = first;
      while (next <= range.last() && rejected.contains(next) == isRejected && inFlight.add(next)) {
        next++;
      }
      if (next > first) {
        ranges.add(
            new DeadLetterOffsetRange(first, next - 1, range.value().deliveryCount(), isRejected));
      }
      first = Math.max(next, first + 1);
    }
  }

  /** Called when the dead-letter write has succeeded or has been abandoned. */
  void onFinished(DeadLetterOffsetRange records) {
    for (long offset = records.firstOffset(); offset <= records.lastOffset(); offset++) {
      inFlight.remove(offset);
      rejected.remove(offset);
    }
  }

  boolean isIdle() {
    return inFlight.isEmpty();
  }
}
