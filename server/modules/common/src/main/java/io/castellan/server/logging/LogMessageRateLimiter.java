package io.castellan.server.logging;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.LoggingEvent;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * A token bucket for each log statement: a burst of lines, then one line per second. Suppressed
 * lines are counted, and the count is logged by the same logger. Thread-safe.
 */
final class LogMessageRateLimiter {
  private static final long REFILL_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * The maximum number of token buckets, of which there is one per format string. Some libraries
   * pass already formatted messages as the format string, so the number of distinct formats is
   * unbounded.
   */
  private static final int MAX_BUCKETS = 1024;

  private static final String ANY_FORMAT = "*";

  private final int burst;
  private final LongSupplier nanoTime;
  private final Executor reportScheduler;
  private final Map<String, Bucket> buckets = new ConcurrentHashMap<>();

  /**
   * Creates a rate limiter for log messages.
   *
   * @param burst the number of lines that one log statement may write before it is limited
   * @param reportScheduler runs, after a delay, the task that reports how many lines were
   *     suppressed
   */
  LogMessageRateLimiter(int burst, LongSupplier nanoTime, Executor reportScheduler) {
    this.burst = burst;
    this.nanoTime = nanoTime;
    this.reportScheduler = reportScheduler;
  }

  /** Returns whether a line may be logged, and counts it as suppressed otherwise. */
  boolean tryAcquire(Logger logger, Level level, String format) {
    Bucket bucket = buckets.get(logger.getName() + ' ' + format);
    if (bucket == null) {
      boolean shared =
          buckets.size() >= MAX_BUCKETS || format.length() > LogSanitizer.MAX_CLIENT_CHARS;
      String bucketFormat = shared ? ANY_FORMAT : format;
      Bucket created = new Bucket(logger, level, bucketFormat);
      Bucket existing = buckets.putIfAbsent(logger.getName() + ' ' + bucketFormat, created);
      bucket = existing == null ? created : existing;
    }
    long suppressed = bucket.acquire();
    if (suppressed == 1) {
      reportScheduler.execute(bucket);
    }
    return suppressed == 0;
  }

  private final class Bucket implements Runnable {
    private final Logger logger;
    private final Level level;
    private final String format;
    private long tokens = burst;
    private long refilledNanos = nanoTime.getAsLong();
    private long suppressed;

    Bucket(Logger logger, Level level, String format) {
      this.logger = logger;
      this.level = level;
      this.format = format;
    }

    /**
     * Returns 0 if the log line may be written. Otherwise counts the line as suppressed and returns
     * how many lines have been suppressed since the last report.
     */
    synchronized long acquire() {
      long earned = (nanoTime.getAsLong() - refilledNanos) / REFILL_NANOS;
      refilledNanos += earned * REFILL_NANOS;
      tokens = Math.min(burst, tokens + earned);
      if (tokens == 0) {
        return ++suppressed;
      }
      tokens--;
      return 0;
    }

    private synchronized long takeSuppressed() {
      long count = suppressed;
      suppressed = 0;
      return count;
    }

    /**
     * Logs the number of suppressed lines directly to the appenders, so that this report is not
     * rate-limited itself.
     */
    @Override
    public void run() {
      logger.callAppenders(
          new LoggingEvent(
              Logger.FQCN,
              logger,
              level,
              "Suppressed {} similar log lines; set this logger to DEBUG to log all of them"
                  + " logger={} format=\"{}\"",
              null,
              new Object[] {takeSuppressed(), logger.getName(), LogMessageEscaper.escape(format)}));
    }
  }
}
