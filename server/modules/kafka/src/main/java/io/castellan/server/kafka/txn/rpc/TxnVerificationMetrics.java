package io.castellan.server.kafka.txn.rpc;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.metrics.ConcurrentSummaryMetric;
import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.MetricRegistry;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;

/**
 * The latency and failure count of the AddPartitionsToTxn requests that this broker sends to
 * transaction coordinators, either to verify or to add partitions. Thread-safe.
 */
public final class TxnVerificationMetrics {
  private final ConcurrentSummaryMetric micros = new ConcurrentSummaryMetric();
  private final LongAdder failures = new LongAdder();

  /**
   * Wraps the callback of an AddPartitionsToTxn request, so that the request's latency and any
   * failure are recorded in the metrics.
   */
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

  /** Registers the metrics for the latency and the failures of AddPartitionsToTxn requests. */
  public void declareMetrics(MetricRegistry registry) {
    MBeanNamePrefix type = new MBeanNamePrefix("kafka.server", "AddPartitionsToTxnManager");
    registry.histogram(
        type.metric(
            "VerificationTimeMs",
            "Time to verify or add a partition with the transaction coordinator, in milliseconds"),
        micros);
    registry.counter(
        type.metric("VerificationFailureRate", "Partitions whose verification or addition failed"),
        "failures",
        failures::sum);
  }
}
