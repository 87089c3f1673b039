package io.castellan.server.kafka.handler.fetch;

import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The queue of a fetch session's partitions that were skipped as idle and have since changed. Any
 * thread may add to it; only the thread that holds the session drains it.
 *
 * <p>If records arrive after the queue is drained but before a listener is registered, the
 * notification is not lost: the listener runs immediately.
 */
final class FetchSessionDirtyPartitions {
  private final ConcurrentLinkedQueue<FetchRequestPartition> woken = new ConcurrentLinkedQueue<>();
  private final AtomicReference<@Nullable Runnable> listener = new AtomicReference<>();
  private volatile boolean recordsAvailable;
  private volatile long lastFetchMs;
  private volatile boolean closed;

  /** Lets the partitions forget a session that has left the cache. */
  void close() {
    closed = true;
  }

  boolean isClosed() {
    return closed;
  }

  /** Records the time of a fetch in this session. */
  void onFetch(long nowMs) {
    lastFetchMs = nowMs;
  }

  long lastFetchMs() {
    return lastFetchMs;
  }

  /**
   * Queues a partition that the fetch session was skipping as idle, because the partition has
   * changed and must be read again.
   *
   * @param hasRecords whether the change is new records, in which case a delayed fetch is woken
   */
  void add(FetchRequestPartition partition, boolean hasRecords) {
    woken.add(partition);
    if (hasRecords) {
      recordsAvailable = true;
      notifyListener();
    }
  }

  /**
   * Registers a one-shot listener that runs when an idle partition of the fetch session gets new
   * records.
   */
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
    // Clear recordsAvailable before draining the queue, so that a partition added concurrently sets
    // it again.
    recordsAvailable = false;
    FetchRequestPartition next;
    while ((next = woken.poll()) != null) {
      consumer.accept(next);
    }
  }
}
