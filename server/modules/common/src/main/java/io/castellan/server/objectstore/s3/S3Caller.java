package io.castellan.server.objectstore.s3;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.castellan.server.config.RetryBackoff;
import io.castellan.server.lane.Clock;
import io.castellan.server.objectstore.StoreConfig;
import java.io.IOException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs calls of the SDK, and repeats them within their deadline. Thread-safe. */
final class S3Caller implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(S3Store.LOGGERS + "S3Caller");
  private static final int MAX_ATTEMPTS = 6;
  private static final String CLOSED = "the store is closed";

  /**
   * The waits that have no config key.
   *
   * @param backoff the upper bound of a random delay
   * @param readStallMs how long a download may make no progress; a consumer is waiting
   * @param writeStallMs the same for other requests, whose response may follow a durable write
   */
  record Timing(RetryBackoff backoff, long readStallMs, long writeStallMs) {
    static final Timing DEFAULT = new Timing(new RetryBackoff(100, 5_000), 10_000, 30_000);
  }

  private final S3Config config;
  private final Timing timing;
  private final Set<S3Attempt> inFlight = ConcurrentHashMap.newKeySet();
  private final CountDownLatch closed = new CountDownLatch(1);

  /** Created by the first call, so that the broker's start does not wait for the SDK. */
  private @Nullable SdkSession session;

  S3Caller(S3Config config, Timing timing) {
    this.config = config;
    this.timing = timing;
  }

  <T> T call(S3Reply reply, SdkSession.Call<T> call) throws IOException {
    return call(reply, Long.MAX_VALUE, call);
  }

  /**
   * Runs a call that sends one request, within a limit besides the configured one.
   *
   * @throws S3Failure only if a retry cannot help
   */
  <T> T call(S3Reply reply, long limitMs, SdkSession.Call<T> call) throws IOException {
    SdkSession sdk = session();
    long startMs = Clock.SYSTEM.monotonicMs();
    LongSupplier leftMs =
        () -> Math.min(config.callTimeoutMs, limitMs) - (Clock.SYSTEM.monotonicMs() - startMs);
    long stallMs = reply == S3Reply.OBJECT ? timing.readStallMs() : timing.writeStallMs();
    for (int attempts = 1; ; attempts++) {
      S3Attempt attempt =
          new S3Attempt(reply, Math.min(config.attemptTimeoutMs, leftMs.getAsLong()), stallMs);
      S3Failure failure;
      inFlight.add(attempt);
      try (attempt) {
        checkOpen();
        attempt.watch();
        return sdk.run(attempt, call);
      } catch (IOException | RuntimeException e) {
        failure = attempt.fail(e);
      } finally {
        inFlight.remove(attempt);
      }
      backOff(failure, attempts, leftMs.getAsLong());
    }
  }

  /** Waits for the next attempt, or fails if there is none. */
  private void backOff(S3Failure failure, int attempts, long leftMs) throws IOException {
    if (!failure.isRetriable()) {
      throw failure;
    }
    if (attempts == MAX_ATTEMPTS) {
      throw new IOException(failure.getMessage() + ", after " + MAX_ATTEMPTS + " attempts");
    }
    // A server that asks for fewer requests gets longer pauses.
    int step = attempts + (S3Failure.hasCode(failure, "SlowDown") ? 1 : 0);
    long delayMs = ThreadLocalRandom.current().nextLong(timing.backoff().delayMs(step) + 1);
    if (delayMs >= leftMs) {
      throw new IOException(
          failure.getMessage()
              + ", with no time left of "
              + StoreConfig.fullName(S3Config.CALL_TIMEOUT));
    }
    log.debug("Retrying a request to {} delayMs={}: {}", config, delayMs, failure.getMessage());
    try {
      var _ = closed.await(delayMs, MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw S3Failure.permanent("interrupted");
    }
  }

  private synchronized SdkSession session() throws IOException {
    checkOpen();
    if (session == null) {
      try {
        session = new SdkSession(config);
      } catch (RuntimeException e) {
        throw S3Failure.permanent("AWS's SDK does not accept its settings: " + e.getMessage());
      }
    }
    return session;
  }

  private void checkOpen() throws IOException {
    if (closed.getCount() == 0) {
      throw S3Failure.permanent(CLOSED);
    }
  }

  @Override
  public synchronized void close() {
    closed.countDown();
    inFlight.forEach(attempt -> attempt.abort(S3Failure.permanent(CLOSED)));
    if (session != null) {
      session.close();
      session = null;
    }
  }
}
