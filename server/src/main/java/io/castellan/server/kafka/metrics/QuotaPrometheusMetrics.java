package io.castellan.server.kafka.metrics;

import io.castellan.server.kafka.quota.ClientQuotaManager;
import io.castellan.server.kafka.quota.ClientQuotaType;
import io.castellan.server.kafka.quota.QuotaEntity;
import io.castellan.server.metrics.PrometheusTextWriter;
import java.util.EnumMap;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Exports quota usage and throttle times to Prometheus, under names derived from Apache Kafka's
 * MBeans.
 */
final class QuotaPrometheusMetrics {
  private record Usage(double perSecond, long throttleTimeMs) {}

  private QuotaPrometheusMetrics() {}

  static void addTo(PrometheusTextWriter text, ClientQuotaManager quotas) {
    Map<ClientQuotaType, Map<String, Usage>> usageByKey = new EnumMap<>(ClientQuotaType.class);
    quotas.forEachUsage(
        (quotaType, entity, perSecond, tokens, throttleTimeMs) ->
            usageByKey
                .computeIfAbsent(quotaType, k -> new TreeMap<>())
                .put(labels(entity), new Usage(perSecond, throttleTimeMs)));
    usageByKey.forEach(
        (quotaType, usages) -> {
          text.gauge(
              rateName(quotaType),
              "Usage of the " + quotaType.key() + " quota per second",
              samples ->
                  usages.forEach((labels, usage) -> samples.accept(labels, usage.perSecond)));
          text.gauge(
              metricPrefix(quotaType) + "throttle_time",
              "Last throttle time in milliseconds for " + quotaType.key(),
              samples ->
                  usages.forEach(
                      (labels, usage) -> samples.accept(labels, (double) usage.throttleTimeMs)));
        });
  }

  private static String metricPrefix(ClientQuotaType quotaType) {
    return switch (quotaType) {
      case PRODUCER_BYTE_RATE -> "kafka_server_produce_";
      case CONSUMER_BYTE_RATE -> "kafka_server_fetch_";
      case REQUEST_PERCENTAGE -> "kafka_server_request_";
      case CONTROLLER_MUTATION_RATE -> "kafka_server_controllermutation_";
      case CONNECTION_CREATION_RATE -> "kafka_server_socket_server_metrics_ip_";
    };
  }

  private static String rateName(ClientQuotaType quotaType) {
    return metricPrefix(quotaType)
        + switch (quotaType) {
          case PRODUCER_BYTE_RATE, CONSUMER_BYTE_RATE -> "byte_rate";
          case REQUEST_PERCENTAGE -> "request_time";
          case CONTROLLER_MUTATION_RATE -> "mutation_rate";
          case CONNECTION_CREATION_RATE -> "connection_accept_rate";
        };
  }

  private static String labels(QuotaEntity entity) {
    return entity.address() != null
        ? PrometheusTextWriter.label("ip", entity.address())
        : label("user", entity.user()) + label("client_id", entity.client());
  }

  private static String label(String key, @Nullable String value) {
    return PrometheusTextWriter.label(key, value == null ? "" : value);
  }
}
