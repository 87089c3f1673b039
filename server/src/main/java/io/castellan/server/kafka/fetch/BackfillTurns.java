package io.castellan.server.kafka.fetch;

import io.castellan.server.lane.Clock;
import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * Shares one event loop between readers that keep up with their logs and backfills, which read them
 * from the disk. Owned by that loop.
 *
 * <p>To send a MiB takes as long as to answer ten of the former, and a backfill always wants more.
 * So while anybody on the loop keeps up, backfills send their answers in parts, between which the
 * loop looks at its sockets (at the latest after half a millisecond), and all of them together get
 * a share of the loop's time: a token bucket whose tokens are nanoseconds. Time rather than bytes,
 * since what a byte costs depends on the machine and on TLS.
 */
public final class BackfillTurns implements Executor {
  /** Runs tasks on the loop. */
  public interface Timer {
    /** Runs it after so long, and at the soonest when the loop has seen to its other tasks. */
    void after(long delayNanos, Runnable task);
  }

  /** For how long after its last records a reader still counts as being there. */
  static final long REGARD_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * The longest turn, for a loop that comes late to it; and the most that is owed, for a part that
   * took long only because the thread was held up.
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
   * @param percent of the loop's time, 1 to 100; with 100 nobody takes turns
   */
  public BackfillTurns(Timer timer, Clock clock, int percent) {
    this.timer = timer;
    this.clock = clock;
    this.percent = percent;
    this.earnedUntilNanos = clock.nanoTime();
    this.keptUpNanos = earnedUntilNanos - REGARD_NANOS;
  }

  /** Somebody has been sent records that had just been written. */
  public void onKeptUp() {
    keptUpNanos = clock.nanoTime();
  }

  /** Whether there is anybody to make room for: else a backfill may send all that it has. */
  public boolean areTaken() {
    return percent < 100 && clock.nanoTime() - keptUpNanos < REGARD_NANOS;
  }

  /** Has a part sent when its turn has come, after those that wait already. */
  @Override
  public void execute(Runnable part) {
    parts.add(part);
    if (!turnComes) {
      earn();
      creditNanos = Math.min(creditNanos, 0); // nothing is saved up while nobody waits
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
