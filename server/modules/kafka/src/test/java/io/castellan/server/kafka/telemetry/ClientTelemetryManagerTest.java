package io.castellan.server.kafka.telemetry;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.lane.ManualClock;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.shaded.io.opentelemetry.proto.common.v1.AnyValue;
import org.apache.kafka.shaded.io.opentelemetry.proto.common.v1.KeyValue;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.AggregationTemporality;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.Gauge;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.Metric;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.MetricsData;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.NumberDataPoint;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.ResourceMetrics;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.ScopeMetrics;
import org.apache.kafka.shaded.io.opentelemetry.proto.metrics.v1.Sum;
import org.junit.jupiter.api.Test;

class ClientTelemetryManagerTest {
  private static final Uuid CLIENT = new Uuid(1, 2);
  private static final Map<String, String> JAVA =
      Map.of("client_software_name", "apache-kafka-java", "client_software_version", "4.4.0");
  private static final byte NO_COMPRESSION = 0;

  private final ManualClock clock = new ManualClock();
  private final ClientTelemetryManager telemetry = new ClientTelemetryManager(1 << 20, clock);

  private void subscribe(String match, String interval) {
    telemetry.update(
        Map.of(
            ConfigEntity.Type.CLIENT_METRICS.named("one"),
            Map.of("metrics", "org.apache.kafka.,b", "interval.ms", interval, "match", match)));
  }

  private static Bytes payload(double gauge, long increase) {
    KeyValue label =
        KeyValue.newBuilder()
            .setKey("node_id")
            .setValue(AnyValue.newBuilder().setStringValue("7"))
            .build();
    Metric load =
        Metric.newBuilder()
            .setName("b.load")
            .setGauge(
                Gauge.newBuilder()
                    .addDataPoints(
                        NumberDataPoint.newBuilder().setAsDouble(gauge).addAttributes(label)))
            .build();
    Metric sent =
        Metric.newBuilder()
            .setName("b.sent")
            .setSum(
                Sum.newBuilder()
                    .addDataPoints(NumberDataPoint.newBuilder().setAsInt(increase))
                    .setIsMonotonic(true)
                    .setAggregationTemporality(
                        AggregationTemporality.AGGREGATION_TEMPORALITY_DELTA))
            .build();
    return Bytes.wrap(
        MetricsData.newBuilder()
            .addResourceMetrics(
                ResourceMetrics.newBuilder()
                    .addScopeMetrics(ScopeMetrics.newBuilder().addMetrics(load).addMetrics(sent)))
            .build()
            .toByteArray());
  }

  private Map<String, Double> samples() {
    Map<String, Double> samples = new TreeMap<>();
    telemetry.forEachSample(
        (id, name, labels, isCounter, value) -> samples.put(name + labels, value));
    return samples;
  }

  @Test
  void assignsSubscriptionsToMatchingClients() {
    subscribe("client_software_name=apache.*,client_software_version=4\\..*", "60000");
    ClientTelemetryManager.ClientSubscription subscription =
        telemetry.getSubscription(CLIENT, JAVA);
    assertEquals(Set.of("org.apache.kafka.", "b"), subscription.metrics());
    assertEquals(60_000, subscription.intervalMs());
    assertEquals(Set.of(), telemetry.getSubscription(new Uuid(3, 4), Map.of()).metrics());
  }

  /** A backtracking regex engine would take exponential time on this input. */
  @Test
  void subscriptionRegexDoesNotCauseCatastrophicBacktracking() {
    subscribe("client_id=(a+)+b", "60000");
    assertEquals(
        Set.of(), telemetry.getSubscription(CLIENT, Map.of("client_id", "a".repeat(60))).metrics());
    assertEquals(
        Set.of("org.apache.kafka.", "b"),
        telemetry.getSubscription(new Uuid(3, 4), Map.of("client_id", "aab")).metrics());
  }

  @Test
  void replacesGaugesAndAccumulatesDeltaSums() {
    subscribe("", "60000");
    int id = telemetry.getSubscription(CLIENT, JAVA).subscriptionId();
    assertEquals(
        ErrorCode.NONE, telemetry.push(CLIENT, id, NO_COMPRESSION, payload(0.5, 3), false, JAVA));
    clock.advanceMs(60_000);
    assertEquals(
        ErrorCode.NONE, telemetry.push(CLIENT, id, NO_COMPRESSION, payload(0.25, 4), false, JAVA));
    assertEquals(Map.of("b.load{node_id=7}", 0.25, "b.sent{}", 7.0), samples());
    clock.advanceMs(3 * 60_000 + 1);
    assertEquals(Map.of(), samples());
  }

  @Test
  void rejectsPrematureOrInvalidPushTelemetryRequests() {
    subscribe("", "60000");
    int id = telemetry.getSubscription(CLIENT, JAVA).subscriptionId();
    assertEquals(
        ErrorCode.UNKNOWN_SUBSCRIPTION_ID,
        telemetry.push(CLIENT, id + 1, NO_COMPRESSION, payload(1, 1), false, JAVA));
    id = telemetry.getSubscription(CLIENT, JAVA).subscriptionId();
    assertEquals(
        ErrorCode.THROTTLING_QUOTA_EXCEEDED, telemetry.getSubscription(CLIENT, JAVA).error());
    clock.advanceMs(1);
    assertEquals(
        ErrorCode.THROTTLING_QUOTA_EXCEEDED,
        telemetry.push(CLIENT, id, NO_COMPRESSION, payload(1, 1), false, JAVA));
    assertEquals(
        ErrorCode.NONE, telemetry.push(CLIENT, id, NO_COMPRESSION, payload(1, 1), true, JAVA));
    assertEquals(
        ErrorCode.INVALID_REQUEST,
        telemetry.push(CLIENT, id, NO_COMPRESSION, payload(1, 1), true, JAVA));
  }

  @Test
  void corruptPushTelemetryPayloadNeverCausesException() {
    subscribe("", "100");
    Random random = new Random(7);
    for (int i = 0; i < 2000; i++) {
      byte[] corrupt = payload(1, 1).toByteArray();
      corrupt[random.nextInt(corrupt.length)] = (byte) random.nextInt();
      byte codec = (byte) (i % 5);
      int id = telemetry.getSubscription(CLIENT, JAVA).subscriptionId();
      ErrorCode error = telemetry.push(CLIENT, id, codec, Bytes.wrap(corrupt), false, JAVA);
      assertTrue(
          error == ErrorCode.NONE
              || error == ErrorCode.INVALID_RECORD
              || error == ErrorCode.TELEMETRY_TOO_LARGE,
          error.toString());
      clock.advanceMs(100);
    }
  }
}
