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
public final class OrderedAsyncResultCollector<T> {
  private final AtomicReferenceArray<T> slots;
  private final AtomicInteger remaining;
  private final Consumer<List<T>> callback;

  /**
   * Creates a collector for the asynchronous results of a request's entries.
   *
   * @param count the number of entries; if it is 0, the callback runs immediately
   * @param callback receives all results, on the thread that supplied the last result
   */
  public OrderedAsyncResultCollector(int count, Consumer<List<T>> callback) {
    this.slots = new AtomicReferenceArray<>(count);
    this.remaining = new AtomicInteger(count);
    this.callback = callback;
    if (count == 0) {
      callback.accept(Collections.emptyList());
    }
  }

  /** Sets the result of one entry. Must be called exactly once per entry. */
  public void set(int index, T result) {
    slots.set(index, result);
    if (remaining.decrementAndGet() == 0) {
      List<T> all = new ArrayList<>(slots.length());
      for (int i = 0; i < slots.length(); i++) {
        all.add(slots.get(i));
      }
      callback.accept(all);
    }
  }
}
