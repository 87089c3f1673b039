package io.castellan.server.kafka.fetch;

import io.castellan.server.lane.Clock;
import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * Shares one event loop between tail readers, which are caught up with the log, and backfills,
 * which read old data from disk. Owned by that event loop.
 *
 * <p>Sending 1 MiB takes as long as serving about ten tail reads, and a backfill always has more to
 * send. While the loop has a tail reader, backfills therefore send their responses in chunks, and
 * the loop polls its sockets at least every half millisecond. All backfills together get a fixed
 * share of the loop's time, enforced by a token bucket of nanoseconds. It meters time rather than
 * bytes because the cost of a byte depends on the machine and on TLS.
 */
public final class BackfillTurns implements Executor {
  /** Schedules tasks on the event loop. */
  public interface Timer {
    /**
     * Runs the task after the delay, and never before the tasks already queued on the event loop.
     */
    void after(long delayNanos, Runnable task);
  }

  /** How long a tail reader counts as active after it last received records. */
  static final long REGARD_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * Caps both the credit, so that a late run stays short, and the debt, so that a chunk is not
   * charged for a thread pause.
   */
  static final long MOST_CREDIT_NANOS = TimeUnit.MICROSECONDS.toNanos(500);

  private final Timer timer;
  private final Clock clock;
  private final int percent;
  private final ArrayDeque<Runnable> parts = new ArrayDeque<>();
  private long keptUpNanos;
  private long creditNanos;
  private long earnedUntilNanos;
  private boolean turnComes;

  /**
   * Creates a scheduler for one event loop.
   *
   * @param percent the share of the loop's time for backfills, 1 to 100; 100 disables throttling
   */
  public BackfillTurns(Timer timer, Clock clock, int percent) {
    this.timer = timer;
    this.clock = clock;
    this.percent = percent;
    this.earnedUntilNanos = clock.nanoTime();
    this.keptUpNanos = earnedUntilNanos - REGARD_NANOS;
  }

  /** Records that a tail reader was sent recently appended records. */
  public void onKeptUp() {
    keptUpNanos = clock.nanoTime();
  }

  /**
   * Returns true if a tail reader is active on this loop. Otherwise a backfill may send its whole
   * response at once.
   */
  public boolean areTaken() {
    return percent < 100 && clock.nanoTime() - keptUpNanos < REGARD_NANOS;
  }

  /** Queues a task that sends one chunk. Tasks run in FIFO order as credit becomes available. */
  @Override
  public void execute(Runnable part) {
    parts.add(part);
    if (!turnComes) {
      earn();
      // credit does not accumulate while the queue is empty
      creditNanos = Math.min(creditNanos, 0);
      awaitTurn();
    }
  }

  private void awaitTurn() {
    turnComes = true;
    timer.after(Math.max(0, -creditNanos) * 100 / percent, this::takeTurn);
  }

  private void takeTurn() {
    earn();
    try {
      do {
        long begunNanos = earnedUntilNanos;
        parts.remove().run();
        earn();
        creditNanos = Math.max(creditNanos - (earnedUntilNanos - begunNanos), -MOST_CREDIT_NANOS);
      } while (creditNanos > 0 && !parts.isEmpty());
    } finally {
      turnComes = false;
      if (!parts.isEmpty()) {
        awaitTurn();
      }
    }
  }

  private void earn() {
    long now = clock.nanoTime();
    creditNanos =
        Math.min(creditNanos + (now - earnedUntilNanos) / 100 * percent, MOST_CREDIT_NANOS);
    earnedUntilNanos = now;
  }
}
