package io.castellan.server.kafka.coordinator;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.lane.Clock;
import io.castellan.server.metrics.ConcurrentSummaryMetric;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/** How long a coordinator's appends take, in microseconds. Thread-safe. */
public final class AppendTimes {
  /** Until the batch is in the local log. */
  public final ConcurrentSummaryMetric written = new ConcurrentSummaryMetric();

  /** Until it is committed, or has failed. */
  public final ConcurrentSummaryMetric committed = new ConcurrentSummaryMetric();

  /** Times one append from now on. Its partition's lane makes the calls. */
  final class Timer implements BiConsumer<ErrorCode, Long> {
    private final Clock clock;
    private final long startNanos;
    private final BiConsumer<ErrorCode, Long> whenCommitted;
    private boolean isWritten;

    Timer(Clock clock, BiConsumer<ErrorCode, Long> whenCommitted) {
      this.clock = clock;
      this.startNanos = clock.nanoTime();
      this.whenCommitted = whenCommitted;
    }

    void onWritten() {
      isWritten = true;
      written.add(elapsedMicros());
    }

    @Override
    public void accept(ErrorCode error, Long offset) {
      long micros = elapsedMicros();
      if (!isWritten && error == ErrorCode.NONE) {
        written.add(micros); // There was no follower to wait for.
      }
      committed.add(micros);
      whenCommitted.accept(error, offset);
    }

    private long elapsedMicros() {
      return TimeUnit.NANOSECONDS.toMicros(clock.nanoTime() - startNanos);
    }
  }
}
