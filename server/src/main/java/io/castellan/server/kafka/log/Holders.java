package io.castellan.server.kafka.log;

import java.util.concurrent.atomic.AtomicInteger;

/**
 * The reference count of a {@link Segment}, initially 1 for the owning log. Thread-safe.
 *
 * <p>A count of 1 does not imply that the owner holds the reference, because a reader can outlive
 * it. The same atomic word therefore has an owner-released bit, so that {@link #exclude} checks
 * both at once.
 */
final class Holders {
  private static final int EXCLUSIVE = Integer.MIN_VALUE;
  private static final int DISOWNED = 1 << 30;
  private static final int COUNT = DISOWNED - 1;

  private final AtomicInteger state = new AtomicInteger(1);

  /** Adds a reference. Returns false if the count has already reached zero. */
  boolean retain() {
    while (true) {
      int seen = awaitShared();
      if ((seen & COUNT) == 0) {
        return false;
      } else if (state.compareAndSet(seen, seen + 1)) {
        return true;
      }
    }
  }

  /** Removes a reference. Returns the remaining count, or -1 if it was already zero. */
  int release() {
    while (true) {
      int seen = awaitShared();
      if ((seen & COUNT) == 0 || state.compareAndSet(seen, seen - 1)) {
        return (seen & COUNT) - 1;
      }
    }
  }

  /**
   * Records that the owner is about to release its reference. {@link #exclude} fails from now on.
   */
  void disown() {
    int seen;
    do {
      seen = awaitShared();
    } while (!state.compareAndSet(seen, seen | DISOWNED));
  }

  /** Returns true if all references have been released. */
  boolean isEmpty() {
    int seen = state.get();
    return seen != EXCLUSIVE && (seen & COUNT) == 0;
  }

  /**
   * Takes exclusive access if the owner holds the only reference. Other threads spin until {@link
   * #admit}, so it must be held only for microseconds.
   */
  boolean exclude() {
    return state.compareAndSet(1, EXCLUSIVE);
  }

  void admit() {
    state.set(1);
  }

  private int awaitShared() {
    int seen;
    while ((seen = state.get()) == EXCLUSIVE) {
      Thread.onSpinWait();
    }
    return seen;
  }
}
