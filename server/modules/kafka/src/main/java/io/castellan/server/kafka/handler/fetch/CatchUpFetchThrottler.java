package io.castellan.server.kafka.handler.fetch;

import io.castellan.server.lane.Clock;
import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * Rate-limits fetches of old data from disk, so that they do not delay caught-up consumers on the
 * same event loop. Owned by that event loop.
 *
 * <p>Sending 1 MiB of old data takes as long as serving about ten caught-up fetches, and a lagging
 * consumer always wants more. While a caught-up consumer is active, old data is therefore sent in
 * chunks, and the loop polls its sockets at least every half millisecond.
 *
 * <p>A token bucket gives all fetches of old data together a fixed share of the loop's time. It
 * counts nanoseconds rather than bytes, because the cost of sending a byte depends on the machine
 * and on TLS.
 */
public final class CatchUpFetchThrottler implements Executor {
  /** Schedules tasks on the event loop. */
  public interface Timer {
    /**
     * Runs the task after the delay, and never before the tasks already queued on the event loop.
     */
    void schedule(long delayNanos, Runnable task);
  }

  /** How long a caught-up consumer counts as active after it last received records. */
  static final long TAIL_READER_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * The limit, in nanoseconds of sending time, on both the credit and the debt of the token bucket.
   * The credit limit prevents a burst of sends after the event loop has stalled. The debt limit
   * prevents a long pause after one unusually slow send.
   */
  static final long MAX_CREDIT_NANOS = TimeUnit.MICROSECONDS.toNanos(500);

  private final Timer timer;
  private final Clock clock;
  private final int percent;
  private final ArrayDeque<Runnable> pendingChunks = new ArrayDeque<>();
  private long lastTailReadNanos;
  private long creditNanos;
  private long lastRefillNanos;
  private boolean runScheduled;

  /**
   * Creates a scheduler for one event loop.
   *
   * @param percent the share of the loop's time for sending old data from disk, 1 to 100; 100
   *     disables throttling
   */
  public CatchUpFetchThrottler(Timer timer, Clock clock, int percent) {
    this.timer = timer;
    this.clock = clock;
    this.percent = percent;
    this.lastRefillNanos = clock.nanoTime();
    this.lastTailReadNanos = lastRefillNanos - TAIL_READER_TIMEOUT_NANOS;
  }

  /** Records that a caught-up consumer was sent recently appended records. */
  public void onTailRead() {
    lastTailReadNanos = clock.nanoTime();
  }

  /**
   * Returns whether fetches of old data must be rate-limited, because a caught-up consumer is
   * active on this event loop. If not, such a fetch may send its whole response at once.
   */
  public boolean isThrottling() {
    return percent < 100 && clock.nanoTime() - lastTailReadNanos < TAIL_READER_TIMEOUT_NANOS;
  }

  /**
   * Queues a task that sends one chunk of a response. Tasks run in FIFO order whenever the token
   * bucket has sending time available.
   */
  @Override
  public void execute(Runnable chunk) {
    pendingChunks.add(chunk);
    if (!runScheduled) {
      refill();
      // Discard the tokens that accumulated while no chunks were queued, so that idle time does not
      // allow a burst.
      creditNanos = Math.min(creditNanos, 0);
      scheduleRun();
    }
  }

  private void scheduleRun() {
    runScheduled = true;
    timer.schedule(Math.max(0, -creditNanos) * 100 / percent, this::runChunks);
  }

  private void runChunks() {
    refill();
    try {
      do {
        long startNanos = lastRefillNanos;
        pendingChunks.remove().run();
        refill();
        creditNanos = Math.max(creditNanos - (lastRefillNanos - startNanos), -MAX_CREDIT_NANOS);
      } while (creditNanos > 0 && !pendingChunks.isEmpty());
    } finally {
      runScheduled = false;
      if (!pendingChunks.isEmpty()) {
        scheduleRun();
      }
    }
  }

  private void refill() {
    long now = clock.nanoTime();
    creditNanos = Math.min(creditNanos + (now - lastRefillNanos) / 100 * percent, MAX_CREDIT_NANOS);
    lastRefillNanos = now;
  }
}
