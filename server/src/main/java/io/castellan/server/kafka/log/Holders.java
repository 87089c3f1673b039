package io.castellan.server.kafka.log;

import java.util.concurrent.atomic.AtomicInteger;

/**
 * Counts who holds a {@link Segment}: at first its owner alone. Any thread.
 *
 * <p>One holder is not always the owner: a reader may outlast it. So the word that counts also
 * tells whether the owner has gone, and {@link #exclude} sees both at once.
 */
final class Holders {
  private static final int EXCLUSIVE = Integer.MIN_VALUE;
  private static final int DISOWNED = 1 << 30;
  private static final int COUNT = DISOWNED - 1;

  private final AtomicInteger state = new AtomicInteger(1);

  /** One more; false if the last one has let go already. */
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

  /** One less; returns how many are left, and -1 if there was none. */
  int release() {
    while (true) {
      int seen = awaitShared();
      if ((seen & COUNT) == 0 || state.compareAndSet(seen, seen - 1)) {
        return (seen & COUNT) - 1;
      }
    }
  }

  /** The owner is about to let go: {@link #exclude} fails from now on. */
  void disown() {
    int seen;
    do {
      seen = awaitShared();
    } while (!state.compareAndSet(seen, seen | DISOWNED));
  }

  /** Whether the last one has let go. */
  boolean isEmpty() {
    int seen = state.get();
    return seen != EXCLUSIVE && (seen & COUNT) == 0;
  }

  /** If the owner is the only holder, all others spin until {@link #admit}: for microseconds. */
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
