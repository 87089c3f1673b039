package io.castellan.server.kafka.fetch;

import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The parked partitions of a fetch session that have been woken. Any thread may add to it; only the
 * thread that has claimed the session drains it.
 *
 * <p>A wake-up between draining and registering a listener is not lost: the listener runs
 * immediately.
 */
final class TargetNews {
  private final ConcurrentLinkedQueue<FetchTarget> woken = new ConcurrentLinkedQueue<>();
  private final AtomicReference<@Nullable Runnable> listener = new AtomicReference<>();
  private volatile boolean urgent;
  private volatile long fetchedMs;

  /** Records the time of a fetch in this session. */
  void onFetch(long nowMs) {
    fetchedMs = nowMs;
  }

  long fetchedMs() {
    return fetchedMs;
  }

  /**
   * Queues a woken partition.
   *
   * @param hasRecords whether a delayed fetch should be completed for it
   */
  void add(FetchTarget target, boolean records) {
    woken.add(target);
    if (records) {
      urgent = true;
      call();
    }
  }

  /** Registers a one-shot listener that runs when a woken partition has records. */
  void listen(Runnable whenUrgent) {
    listener.set(whenUrgent);
    if (urgent) {
      call();
    }
  }

  private void call() {
    Runnable called = listener.getAndSet(null);
    if (called != null) {
      called.run();
    }
  }

  void take(Consumer<FetchTarget> taker) {
    urgent = false; // cleared before draining, so that a concurrent wake-up sets it again
    FetchTarget next;
    while ((next = woken.poll()) != null) {
      taker.accept(next);
    }
  }
}
