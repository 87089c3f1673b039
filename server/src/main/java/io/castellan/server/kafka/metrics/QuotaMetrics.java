package io.castellan.server.kafka.metrics;

import io.castellan.server.kafka.quota.ClientQuotas;
import io.castellan.server.kafka.quota.QuotaEntity;
import io.castellan.server.kafka.quota.QuotaKey;
import io.castellan.server.metrics.PrometheusText;
import java.util.EnumMap;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Exports quota usage and throttle times to Prometheus, under names derived from Apache Kafka's
 * MBeans.
 */
final class QuotaMetrics {
  private record Use(double perSecond, long heldMs) {}

  private QuotaMetrics() {}

  static void addTo(PrometheusText text, ClientQuotas quotas) {
    Map<QuotaKey, Map<String, Use>> used = new EnumMap<>(QuotaKey.class);
    quotas.read(
        (key, whose, perSecond, tokens, heldMs) ->
            used.computeIfAbsent(key, k -> new TreeMap<>())
                .put(labels(whose), new Use(perSecond, heldMs)));
    used.forEach(
        (key, uses) -> {
          text.gauge(
              rateName(key),
              "Usage of the " + key.key() + " quota per second",
              samples -> uses.forEach((labels, use) -> samples.accept(labels, use.perSecond)));
          text.gauge(
              group(key) + "throttle_time",
              "Last throttle time in milliseconds for " + key.key(),
              samples ->
                  uses.forEach((labels, use) -> samples.accept(labels, (double) use.heldMs)));
        });
  }

  private static String group(QuotaKey key) {
    return switch (key) {
      case PRODUCER_BYTE_RATE -> "kafka_server_produce_";
      case CONSUMER_BYTE_RATE -> "kafka_server_fetch_";
      case REQUEST_PERCENTAGE -> "kafka_server_request_";
      case CONTROLLER_MUTATION_RATE -> "kafka_server_controllermutation_";
      case CONNECTION_CREATION_RATE -> "kafka_server_socket_server_metrics_ip_";
    };
  }

  private static String rateName(QuotaKey key) {
    return group(key)
        + switch (key) {
          case PRODUCER_BYTE_RATE, CONSUMER_BYTE_RATE -> "byte_rate";
          case REQUEST_PERCENTAGE -> "request_time";
          case CONTROLLER_MUTATION_RATE -> "mutation_rate";
          case CONNECTION_CREATION_RATE -> "connection_accept_rate";
        };
  }

  private static String labels(QuotaEntity whose) {
    return whose.address() != null
        ? PrometheusText.label("ip", whose.address())
        : label("user", whose.user()) + label("client_id", whose.client());
  }

  private static String label(String key, @Nullable String value) {
    return PrometheusText.label(key, value == null ? "" : value);
  }
}
