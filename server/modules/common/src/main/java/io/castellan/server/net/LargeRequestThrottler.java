package io.castellan.server.net;

import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.FastThreadLocal;
import java.util.concurrent.TimeUnit;

/**
 * Keeps an event loop from handling several slow requests back to back. Owned by that event loop.
 *
 * <p>A request cannot be interrupted, and one with very many entries can take a large fraction of a
 * second. After such a request, the large requests of all connections are delayed briefly, so that
 * small requests wait for one slow request instead of one per connection.
 */
final class LargeRequestThrottler {
  /**
   * A request that takes at least this long counts as slow. The value is well above the time that a
   * large Produce request takes.
   */
  static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /**
   * How long an event loop postpones large requests after one of them was slow to process. The
   * pause is long enough for a new client to connect and make a few round trips.
   */
  static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private static final FastThreadLocal<LargeRequestThrottler> CURRENT = new FastThreadLocal<>();

  private final EventExecutor loop;
  private long resumeNanos;

  private LargeRequestThrottler(EventExecutor loop) {
    this.loop = loop;
    this.resumeNanos = loop.ticker().nanoTime();
  }

  /** Returns the large request throttler of the calling event loop. */
  static LargeRequestThrottler of(EventExecutor loop) {
    LargeRequestThrottler pacer = CURRENT.get();
    if (pacer == null || !pacer.loop.equals(loop)) {
      pacer = new LargeRequestThrottler(loop);
      CURRENT.set(pacer);
    }
    return pacer;
  }

  /** Returns how long a large request must wait, or 0 if it may be handled now. */
  long waitNanos() {
    return Math.max(0, resumeNanos - loop.ticker().nanoTime());
  }

  /**
   * Records that the event loop has finished processing a large request. If that was slow, further
   * large requests are delayed briefly.
   */
  void onHandled(long startNanos) {
    long nowNanos = loop.ticker().nanoTime();
    if (nowNanos - startNanos >= SLOW_NANOS) {
      resumeNanos = nowNanos + PAUSE_NANOS;
    }
  }
}
