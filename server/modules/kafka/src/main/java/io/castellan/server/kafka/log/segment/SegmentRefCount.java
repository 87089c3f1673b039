package io.castellan.server.kafka.log.segment;

import java.util.concurrent.atomic.AtomicInteger;

/**
 * The reference count of a {@link LogSegment}. It starts at 1, for the log that owns the segment.
 * Thread-safe.
 *
 * <p>A flag bit in the same atomic integer records whether the log has released its reference. With
 * it, {@link #tryLockExclusive} can tell atomically whether the only remaining reference belongs to
 * the log or to a reader.
 */
final class SegmentRefCount {
  private static final int EXCLUSIVE = Integer.MIN_VALUE;
  private static final int OWNER_RELEASED = 1 << 30;
  private static final int COUNT_MASK = OWNER_RELEASED - 1;

  private final AtomicInteger state = new AtomicInteger(1);

  /** Adds a reference. Returns false if the count has already reached zero. */
  boolean retain() {
    while (true) {
      int current = awaitShared();
      if ((current & COUNT_MASK) == 0) {
        return false;
      } else if (state.compareAndSet(current, current + 1)) {
        return true;
      }
    }
  }

  /** Removes a reference. Returns the remaining count, or -1 if it was already zero. */
  int release() {
    while (true) {
      int current = awaitShared();
      if ((current & COUNT_MASK) == 0 || state.compareAndSet(current, current - 1)) {
        return (current & COUNT_MASK) - 1;
      }
    }
  }

  /**
   * Records that the log, which owns the segment, is about to release its reference. {@link
   * #tryLockExclusive} fails from now on.
   */
  void markOwnerReleased() {
    int current;
    do {
      current = awaitShared();
    } while (!state.compareAndSet(current, current | OWNER_RELEASED));
  }

  /** Returns true if all references have been released. */
  boolean isReleased() {
    int current = state.get();
    return current != EXCLUSIVE && (current & COUNT_MASK) == 0;
  }

  /**
   * Locks the segment exclusively if its log holds the only reference. Other threads spin until
   * {@link #unlockExclusive}, so the lock must be held only for microseconds.
   */
  boolean tryLockExclusive() {
    return state.compareAndSet(1, EXCLUSIVE);
  }

  void unlockExclusive() {
    state.set(1);
  }

  private int awaitShared() {
    int current;
    while ((current = state.get()) == EXCLUSIVE) {
      Thread.onSpinWait();
    }
    return current;
  }
}
