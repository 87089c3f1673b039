package io.castellan.server.kafka.handler;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Consumer;

/**
 * Collects the results of a request's entries, which arrive in any order and on any thread, and
 * passes them on in entry order once all have arrived.
 *
 * @param <T> the result of one entry
 */
final class Outcomes<T> {
  private final AtomicReferenceArray<T> slots;
  private final AtomicInteger open;
  private final Consumer<List<T>> done;

  /**
   * Creates a collector.
   *
   * @param count the number of entries; if it is 0, the callback runs immediately
   * @param done receives all results, on the thread that set the last one
   */
  Outcomes(int count, Consumer<List<T>> done) {
    this.slots = new AtomicReferenceArray<>(count);
    this.open = new AtomicInteger(count);
    this.done = done;
    if (count == 0) {
      done.accept(Collections.emptyList());
    }
  }

  /** Sets the result of one entry. Must be called exactly once per entry. */
  void set(int part, T outcome) {
    slots.set(part, outcome);
    if (open.decrementAndGet() == 0) {
      List<T> all = new ArrayList<>(slots.length());
      for (int i = 0; i < slots.length(); i++) {
        all.add(slots.get(i));
      }
      done.accept(all);
    }
  }
}
