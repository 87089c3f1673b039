package io.castellan.server.kafka.metrics;

import static io.castellan.server.kafka.telemetry.ClientTelemetryFixtures.counter;
import static io.castellan.server.kafka.telemetry.ClientTelemetryFixtures.gauge;
import static io.castellan.server.kafka.telemetry.ClientTelemetryFixtures.push;
import static io.castellan.server.kafka.telemetry.ClientTelemetryFixtures.subscribe;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.telemetry.ClientTelemetryManager;
import io.castellan.server.lane.ManualClock;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.prometheus.PrometheusExposition;
import java.util.List;
import org.junit.jupiter.api.Test;

class ClientTelemetryExporterTest {
  @Test
  void clientMetricsWhoseSanitizedNamesCollideAreExportedWithoutDuplicates() {
    ClientTelemetryManager telemetry = new ClientTelemetryManager(1 << 20, new ManualClock());
    Uuid client = new Uuid(1, 2);
    subscribe(telemetry, "*");
    push(
        telemetry,
        client,
        List.of(
            gauge("x.total", 1),
            counter("x", 2),
            gauge("y.z", 3, "a.b", "1"),
            gauge("y_z", 3, "a_b", "1"),
            gauge("y-z", 3, "a-b", "1", "empty", "", "__name__", "up"),
            gauge("castellan_client_telemetry_dropped_total", 4, "v", "\"\n\\")));
    MetricRegistry registry = new MetricRegistry();
    ClientTelemetryExporter.declare(registry, telemetry);
    assertEquals(
        List.of(
            "# TYPE castellan_client_telemetry_dropped_total counter",
            "castellan_client_telemetry_dropped_total 0.0",
            "# TYPE client_castellan_client_telemetry_dropped_total gauge",
            "client_castellan_client_telemetry_dropped_total{ID,v=\"\\\"\\n\\\\\",} 4.0",
            "# TYPE client_x_total_gauge gauge",
            "client_x_total_gauge{ID,} 1.0",
            "# TYPE client_y_z gauge",
            "client_y_z{a_b=\"1\",ID,} 3.0",
            "# TYPE client_x_total counter",
            "client_x_total{ID,} 2.0"),
        PrometheusExposition.format(registry.read(), false)
            .text()
            .replace("client_instance_id=\"" + client + "\"", "ID")
            .lines()
            .filter(line -> !line.startsWith("# HELP"))
            .toList());
  }
}
