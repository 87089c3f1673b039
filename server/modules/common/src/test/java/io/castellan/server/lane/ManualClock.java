package io.castellan.server.lane;

import java.util.concurrent.TimeUnit;

/** A clock that advances only when a test tells it to. */
public final class ManualClock implements Clock {
  private long nanos;
  private long wallOriginMs = 1_700_000_000_000L;

  @Override
  public long nanoTime() {
    return nanos;
  }

  @Override
  public long wallClockMs() {
    return wallOriginMs + TimeUnit.NANOSECONDS.toMillis(nanos);
  }

  /** Advances the clock by milliseconds. */
  public void advanceMs(long ms) {
    nanos += TimeUnit.MILLISECONDS.toNanos(ms);
  }

  /** Advances the clock by nanoseconds. */
  public void advanceNanos(long elapsedNanos) {
    nanos += elapsedNanos;
  }

  /** Moves the wall clock forward or back without changing monotonic time. */
  public void jumpWallClockMs(long ms) {
    wallOriginMs += ms;
  }
}
