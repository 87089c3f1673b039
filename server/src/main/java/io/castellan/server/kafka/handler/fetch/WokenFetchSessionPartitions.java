package io.castellan.server.kafka.handler.fetch;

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
final class WokenFetchSessionPartitions {
  private final ConcurrentLinkedQueue<FetchRequestPartition> woken = new ConcurrentLinkedQueue<>();
  private final AtomicReference<@Nullable Runnable> listener = new AtomicReference<>();
  private volatile boolean recordsAvailable;
  private volatile long lastFetchMs;

  /** Records the time of a fetch in this session. */
  void onFetch(long nowMs) {
    lastFetchMs = nowMs;
  }

  long lastFetchMs() {
    return lastFetchMs;
  }

  /**
   * Queues a woken partition.
   *
   * @param hasRecords whether a delayed fetch should be completed for it
   */
  void add(FetchRequestPartition partition, boolean hasRecords) {
    woken.add(partition);
    if (hasRecords) {
      recordsAvailable = true;
      notifyListener();
    }
  }

  /** Registers a one-shot listener that runs when a woken partition has records. */
  void listen(Runnable onRecords) {
    listener.set(onRecords);
    if (recordsAvailable) {
      notifyListener();
    }
  }

  private void notifyListener() {
    Runnable callback = listener.getAndSet(null);
    if (callback != null) {
      callback.run();
    }
  }

  void drain(Consumer<FetchRequestPartition> consumer) {
    // Clear the flag before draining, so that a concurrent wake-up sets it again.
    recordsAvailable = false;
    FetchRequestPartition next;
    while ((next = woken.poll()) != null) {
      consumer.accept(next);
    }
  }
}
