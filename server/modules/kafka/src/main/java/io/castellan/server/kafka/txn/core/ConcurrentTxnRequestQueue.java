package io.castellan.server.kafka.txn.core;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Holds requests that arrive while the previous transaction is completing. Apache Kafka returns
 * {@code CONCURRENT_TRANSACTIONS}, and the client's retry backoff then dominates the latency of
 * short transactions. Here the request waits for the completion, which normally takes milliseconds,
 * and gets that error only on a timeout. Owned by its shard.
 */
final class ConcurrentTxnRequestQueue {
  private static final int MAX_WAIT_MS = 100;

  /**
   * The maximum number of deferred requests per transactional id. A normal client has only one;
   * excess requests must retry.
   */
  private static final int MAX_PER_ID = 3;

  /** A request that was deferred and can be retried once the previous transaction has completed. */
  interface RetriableRequest {
    /**
     * Retries a request that was waiting for the producer's previous transaction to complete.
     *
     * @param deadlineMs the time after which the request fails instead of waiting again
     */
    void run(long deadlineMs, long nowMs, CoordinatorResult out);
  }

  /**
   * A request that is waiting for the producer's previous transaction to complete, together with
   * its deadline and error callback.
   */
  record DeferredRequest(long deadlineMs, RetriableRequest request, Consumer<ErrorCode> onError) {}

  private final Set<TxnCacheEntry> entriesWithWaiters = new LinkedHashSet<>();
  private long wakeAtMs = Long.MAX_VALUE;

  /**
   * Returns the time until which a request that arrives now may wait for the previous transaction
   * to complete.
   */
  static long deadlineFrom(long nowMs) {
    return nowMs + MAX_WAIT_MS;
  }

  /**
   * Queues a request until the previous transaction has completed. Fails the request with
   * CONCURRENT_TRANSACTIONS instead if its deadline has passed or too many requests are already
   * queued.
   */
  void defer(TxnCacheEntry entry, DeferredRequest request, long nowMs, CoordinatorResult out) {
    if (request.deadlineMs <= nowMs || entry.waiting.size() >= MAX_PER_ID) {
      out.respond(request.onError, ErrorCode.CONCURRENT_TRANSACTIONS);
      return;
    }
    entry.waiting.add(request);
    entriesWithWaiters.add(entry);
    wakeAtMs = Math.min(wakeAtMs, request.deadlineMs);
  }

  /** Retries the deferred requests of a transactional id whose state has changed. */
  void onChange(TxnCacheEntry entry, long nowMs, CoordinatorResult out) {
    if (entry.waiting.isEmpty()) {
      return;
    }
    List<DeferredRequest> all = List.copyOf(entry.waiting);
    entry.waiting.clear();
    entriesWithWaiters.remove(entry);
    all.forEach(deferred -> deferred.request.run(deferred.deadlineMs, nowMs, out));
  }

  long wakeAtMs() {
    return wakeAtMs;
  }

  /** Fails the deferred requests that have timed out, with CONCURRENT_TRANSACTIONS. */
  void onTime(long nowMs, CoordinatorResult out) {
    if (nowMs < wakeAtMs) {
      return;
    }
    wakeAtMs = Long.MAX_VALUE;
    for (TxnCacheEntry entry : List.copyOf(entriesWithWaiters)) {
      ArrayDeque<DeferredRequest> waiting = entry.waiting;
      while (!waiting.isEmpty() && waiting.element().deadlineMs <= nowMs) {
        out.respond(waiting.remove().onError, ErrorCode.CONCURRENT_TRANSACTIONS);
      }
      if (waiting.isEmpty()) {
        entriesWithWaiters.remove(entry);
      } else {
        wakeAtMs = Math.min(wakeAtMs, waiting.element().deadlineMs);
      }
    }
  }

  /** Fails all deferred requests because the coordinator has moved. */
  void onUnloaded(CoordinatorResult out) {
    for (TxnCacheEntry entry : entriesWithWaiters) {
      entry.waiting.forEach(waiting -> out.respond(waiting.onError, ErrorCode.NOT_COORDINATOR));
      entry.waiting.clear();
    }
    entriesWithWaiters.clear();
  }
}
