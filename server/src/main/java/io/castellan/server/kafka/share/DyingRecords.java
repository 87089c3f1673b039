package io.castellan.server.kafka.share;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Tracks records that are being written to the dead-letter topic (KIP-1191). Their ARCHIVING state
 * is persisted first, so the next leader repeats the write if this one fails. Dead letters may thus
 * be duplicated, but are not lost in a failover. Owned by its share partition.
 */
final class DyingRecords {
  private final DeliveryWindow window;

  /** The offsets that were explicitly rejected, as far as this leader knows. */
  private final Set<Long> rejected = new HashSet<>();

  private final Set<Long> underWay = new HashSet<>();

  DyingRecords(DeliveryWindow window) {
    this.window = window;
  }

  /** Records whether an acknowledgement rejected the offsets. Its state write may still fail. */
  void onJudged(long first, long last, boolean rejects) {
    for (long offset = first; offset <= last; offset++) {
      if (rejects) {
        rejected.add(offset);
      } else {
        rejected.remove(offset);
      }
    }
  }

  /** Returns the records that have entered the ARCHIVING state since the last call. */
  List<GivenUp> take() {
    List<GivenUp> taken = new ArrayList<>();
    for (OffsetRuns.Run<Delivery> run : window.all()) {
      if (run.value().isDying()) {
        take(run, taken);
      }
    }
    return taken;
  }

  private void take(OffsetRuns.Run<Delivery> run, List<GivenUp> taken) {
    long first = run.first();
    while (first <= run.last()) {
      boolean rejects = rejected.contains(first);
      long next = first;
      while (next <= run.last() && rejected.contains(next) == rejects && underWay.add(next)) {
        next++;
      }
      if (next > first) {
        taken.add(new GivenUp(first, next - 1, run.value().count(), rejects));
      }
      first = Math.max(next, first + 1);
    }
  }

  /** Called when the dead-letter write has succeeded or has been abandoned. */
  void onEnd(GivenUp records) {
    for (long offset = records.firstOffset(); offset <= records.lastOffset(); offset++) {
      underWay.remove(offset);
      rejected.remove(offset);
    }
  }

  boolean isIdle() {
    return underWay.isEmpty();
  }
}
