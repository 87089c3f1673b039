package io.castellan.server.kafka.txn.rpc;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.metrics.ConcurrentSummaryMetric;
import io.castellan.server.metrics.SummaryMetricSnapshot;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;

/**
 * The latency and failure count of the AddPartitionsToTxn requests that this broker sends to
 * transaction coordinators, either to verify or to add partitions. Thread-safe.
 */
public final class TxnPartitionVerificationMetrics {
  private final ConcurrentSummaryMetric micros = new ConcurrentSummaryMetric();
  private final LongAdder failures = new LongAdder();

  /** Wraps a callback so that it records the latency and any failure. */
  Consumer<ErrorCode> timed(Consumer<ErrorCode> callback) {
    long startNanos = System.nanoTime();
    return error -> {
      micros.add(TimeUnit.NANOSECONDS.toMicros(System.nanoTime() - startNanos));
      if (error != ErrorCode.NONE) {
        failures.increment();
      }
      callback.accept(error);
    };
  }

  /** Returns the request latencies in microseconds. */
  public SummaryMetricSnapshot micros() {
    return micros.read();
  }

  /** Returns the number of partitions whose verification or addition failed. */
  public long failures() {
    return failures.sum();
  }
}
