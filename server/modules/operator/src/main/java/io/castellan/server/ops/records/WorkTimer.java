package io.castellan.server.ops.records;

import io.castellan.server.failure.OperationException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Bounds the time that one console request spends decoding and matching records, which the bytes
 * that it reads do not. A scan stops after the soft limit, at the end of a batch, and the next
 * request continues it. A batch that reaches the hard limit fails the request.
 */
public final class WorkTimer {
  private static final long SOFT_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final int HARD_SECONDS = 10;
  private static final int READS_PER_CHECK = 256;

  private final LongSupplier nanoClock;
  private long spentNanos;
  private long startNanos;
  private int depth;

  public WorkTimer(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
  }

  /** Runs a task and counts its time. Tasks may nest. */
  <T> T run(Supplier<T> task) {
    lap(depth++ > 0);
    try {
      check();
      return task.get();
    } finally {
      depth--;
      lap(true);
    }
  }

  private void lap(boolean counts) {
    long nowNanos = nanoClock.getAsLong();
    spentNanos += counts ? nowNanos - startNanos : 0;
    startNanos = nowNanos;
  }

  /** Called by a task while it runs. Fails once the hard limit has passed. */
  void check() {
    lap(true);
    if (spentNanos > TimeUnit.SECONDS.toNanos(HARD_SECONDS)) {
      throw OperationException.unprocessable(
          "The search was stopped, because one record batch took more than "
              + HARD_SECONDS
              + " s to decode and filter. Use a simpler filter.");
    }
  }

  /** Starts again, for a command, which limits only the time of each record. */
  public void reset() {
    spentNanos = 0;
  }

  public boolean isSpent() {
    return spentNanos >= SOFT_NANOS;
  }

  /** Returns a view of a text that fails to be read after the hard limit, which stops a regex. */
  CharSequence guard(String text) {
    return new CharSequence() {
      private int reads;

      @Override
      public char charAt(int index) {
        if (++reads % READS_PER_CHECK == 0) {
          check();
        }
        return text.charAt(index);
      }

      @Override
      public int length() {
        return text.length();
      }

      @Override
      public CharSequence subSequence(int start, int end) {
        return text.subSequence(start, end);
      }

      @Override
      public String toString() {
        return text;
      }
    };
  }
}
