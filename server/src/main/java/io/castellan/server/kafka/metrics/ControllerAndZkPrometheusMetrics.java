package io.castellan.server.kafka.metrics;

import io.castellan.server.kafka.membership.BrokerZkSessionStats;
import io.castellan.server.metrics.PrometheusTextWriter;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;

/**
 * The controller and ZooKeeper session metrics for Prometheus. All suppliers must be thread-safe.
 *
 * @param offlinePartitions the number of partitions without a leader; 0 unless this broker is the
 *     controller
 * @param offlineReplicas the number of local replicas in failed log directories
 * @param session the ZooKeeper session statistics
 */
public record ControllerAndZkPrometheusMetrics(
    BooleanSupplier isController,
    IntSupplier offlinePartitions,
    IntSupplier offlineReplicas,
    BrokerZkSessionStats session) {
  private static final String CONTROLLER = "kafka_controller_kafkacontroller_";
  private static final String SESSION = "kafka_server_sessionexpirelistener_zookeeper";

  void addTo(PrometheusTextWriter text) {
    gauge(
        text,
        CONTROLLER + "activecontrollercount",
        "1 if this broker is the controller, otherwise 0",
        isController.getAsBoolean() ? 1 : 0);
    gauge(
        text,
        CONTROLLER + "offlinepartitionscount",
        "Number of partitions without a leader; reported by the controller only",
        offlinePartitions.getAsInt());
    gauge(
        text,
        "kafka_server_replicamanager_offlinereplicacount",
        "Number of replicas on this broker in failed log directories",
        offlineReplicas.getAsInt());
    counter(text, "syncconnects_total", "Connections established to ZooKeeper", session.connects());
    counter(text, "disconnects_total", "Disconnects from ZooKeeper", session.disconnects());
    counter(
        text,
        "expires_total",
        "ZooKeeper session expirations, after which the broker registers again",
        session.expiries());
    counter(
        text, "authfailures_total", "ZooKeeper authentication failures", session.authFailures());
  }

  private static void counter(PrometheusTextWriter text, String name, String help, long value) {
    text.counter(SESSION + name, help, samples -> samples.accept("", (double) value));
  }

  private static void gauge(PrometheusTextWriter text, String name, String help, int value) {
    text.gauge(name, help, samples -> samples.accept("", (double) value));
  }
}
