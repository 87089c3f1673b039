package io.castellan.server.kafka.txn;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.shard.Effects;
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
final class TxnWaiters {
  private static final int PATIENCE_MS = 100;

  /**
   * The maximum number of deferred requests per transactional id. A normal client has only one;
   * excess requests must retry.
   */
  private static final int MAX_PER_ID = 3;

  /** A request that can be processed again. */
  interface Request {
    /**
     * Processes the request.
     *
     * @param untilMs the deadline for deferring it again
     */
    void run(long untilMs, long nowMs, Effects out);
  }

  /** A deferred request with its deadline and error callback. */
  record Waiting(long untilMs, Request request, Consumer<ErrorCode> refusal) {}

  private final Set<TxnEntry> parked = new LinkedHashSet<>();
  private long wakeAtMs = Long.MAX_VALUE;

  /** Returns the deadline for a request that arrives now. */
  static long patience(long nowMs) {
    return nowMs + PATIENCE_MS;
  }

  /** Defers a request, or fails it if its deadline has passed or too many are waiting. */
  void park(TxnEntry entry, Waiting waiting, long nowMs, Effects out) {
    if (waiting.untilMs <= nowMs || entry.waiting.size() >= MAX_PER_ID) {
      out.answer(waiting.refusal, ErrorCode.CONCURRENT_TRANSACTIONS);
      return;
    }
    entry.waiting.add(waiting);
    parked.add(entry);
    wakeAtMs = Math.min(wakeAtMs, waiting.untilMs);
  }

  /** Retries the deferred requests of a transactional id whose state has changed. */
  void onChange(TxnEntry entry, long nowMs, Effects out) {
    if (entry.waiting.isEmpty()) {
      return;
    }
    List<Waiting> all = List.copyOf(entry.waiting);
    entry.waiting.clear();
    parked.remove(entry);
    all.forEach(waiting -> waiting.request.run(waiting.untilMs, nowMs, out));
  }

  long wakeAtMs() {
    return wakeAtMs;
  }

  /** Fails the requests whose deadline has passed. */
  void onTime(long nowMs, Effects out) {
    if (nowMs < wakeAtMs) {
      return;
    }
    wakeAtMs = Long.MAX_VALUE;
    for (TxnEntry entry : List.copyOf(parked)) {
      ArrayDeque<Waiting> waiting = entry.waiting;
      while (!waiting.isEmpty() && waiting.element().untilMs <= nowMs) {
        out.answer(waiting.remove().refusal, ErrorCode.CONCURRENT_TRANSACTIONS);
      }
      if (waiting.isEmpty()) {
        parked.remove(entry);
      } else {
        wakeAtMs = Math.min(wakeAtMs, waiting.element().untilMs);
      }
    }
  }

  /** Fails all deferred requests because the coordinator has moved. */
  void onUnloaded(Effects out) {
    for (TxnEntry entry : parked) {
      entry.waiting.forEach(waiting -> out.answer(waiting.refusal, ErrorCode.NOT_COORDINATOR));
      entry.waiting.clear();
    }
    parked.clear();
  }
}
