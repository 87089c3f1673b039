package io.castellan.server.kafka.network;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.MINUTES;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.SummaryMetricSnapshot;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class RequestTimerTest {
  private record Request() {}

  private final RequestMetrics metrics = new RequestMetrics(ApiKey.JOIN_GROUP);
  private final MetricRegistry registry = new MetricRegistry();
  private final long readNanos = System.nanoTime() - MINUTES.toNanos(60);
  private final RequestTimer timer =
      new RequestTimer(metrics.forRequest(new Request()), readNanos, 100);

  @BeforeEach
  void declareMetrics() {
    RequestMetrics.declare(registry, List.of(metrics));
  }

  @Test
  void eachPhaseGetsItsOwnTime() {
    timer.endQueueTime();
    timer.endLocalTime();
    timer.onCompleted(System.nanoTime() + MINUTES.toNanos(20), 250);

    assertEquals(60, minutes("RequestQueueTimeMs"));
    assertEquals(0, minutes("LocalTimeMs"));
    assertEquals(20, minutes("RemoteTimeMs"));
    assertEquals(MILLISECONDS.toMicros(250), histogram("ThrottleTimeMs").max());
  }

  @Test
  void responseWaitsFromItsCompletion() {
    timer.onCompleted(readNanos + MINUTES.toNanos(15), 0);
    timer.onSending();
    timer.onSent();

    assertEquals(45, minutes("ResponseQueueTimeMs"));
    assertEquals(0, minutes("ResponseSendTimeMs"));
  }

  /** {@link AbandonedRebalanceTimer} responds while the coordinator still has the request. */
  @Test
  void responseThatOvertakesTheHandlerHasNotWaited() {
    timer.onSending();
    timer.onCompleted(readNanos + MINUTES.toNanos(15), 0);
    timer.onSent();

    assertEquals(0, histogram("ResponseQueueTimeMs").max());
    assertEquals(0, minutes("ResponseSendTimeMs"));
  }

  private long minutes(String name) {
    return Math.round(histogram(name).max() / 60e6);
  }

  private SummaryMetricSnapshot histogram(String name) {
    SummaryMetricSnapshot values =
        registry.read().families().stream()
            .filter(family -> family.name().equals(name))
            .map(family -> (SummaryMetricSnapshot) family.samples().get(0).value())
            .findFirst()
            .orElseThrow();
    assertTrue(values.count() > 0, name);
    return values;
  }
}
