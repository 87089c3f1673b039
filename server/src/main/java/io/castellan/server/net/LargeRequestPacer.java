package io.castellan.server.net;

import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.FastThreadLocal;
import java.util.concurrent.TimeUnit;

/**
 * Keeps an event loop from handling several slow requests back to back. Owned by that event loop.
 *
 * <p>A turn cannot interrupt a request, and one with very many entries takes a good fraction of a
 * second. After such a request, the large requests of all connections wait briefly, so that small
 * ones wait for one slow request and not for one from every connection.
 */
final class LargeRequestPacer {
  /** Well above the time that a large Produce request takes. */
  static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /** Enough for a new client to connect and make a few round trips. */
  static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private static final FastThreadLocal<LargeRequestPacer> CURRENT = new FastThreadLocal<>();

  private final EventExecutor loop;
  private long resumeNanos;

  private LargeRequestPacer(EventExecutor loop) {
    this.loop = loop;
    this.resumeNanos = loop.ticker().nanoTime();
  }

  /** The pacer of the calling event loop. */
  static LargeRequestPacer of(EventExecutor loop) {
    LargeRequestPacer pacer = CURRENT.get();
    if (pacer == null || !pacer.loop.equals(loop)) {
      pacer = new LargeRequestPacer(loop);
      CURRENT.set(pacer);
    }
    return pacer;
  }

  /** How long a large request has to wait; 0 if it may be handled now. */
  long waitNanos() {
    return Math.max(0, resumeNanos - loop.ticker().nanoTime());
  }

  /** A large request that began at the given time has been handled. */
  void onHandled(long startNanos) {
    long nowNanos = loop.ticker().nanoTime();
    if (nowNanos - startNanos >= SLOW_NANOS) {
      resumeNanos = nowNanos + PAUSE_NANOS;
    }
  }
}
