package io.castellan.server.kafka.share.runtime;

import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** A delayed share fetch that waits for records and is woken at most once. Thread-safe. */
public final class ShareFetchWaiter {
  private final AtomicReference<@Nullable Runnable> whenWoken;

  /**
   * Creates a waiter.
   *
   * @param whenWoken runs once on the waking thread and must only hand off to another thread
   */
  public ShareFetchWaiter(Runnable whenWoken) {
    this.whenWoken = new AtomicReference<>(whenWoken);
  }

  /**
   * Wakes the delayed share fetch by running its callback, unless the fetch was already woken or
   * cancelled.
   */
  public void wake() {
    Runnable callback = whenWoken.getAndSet(null);
    if (callback != null) {
      callback.run();
    }
  }

  /** Cancels the delayed share fetch without running its callback. */
  public void cancel() {
    whenWoken.set(null);
  }

  /** Returns whether this delayed share fetch has already been woken or cancelled. */
  public boolean isDone() {
    return whenWoken.get() == null;
  }
}
