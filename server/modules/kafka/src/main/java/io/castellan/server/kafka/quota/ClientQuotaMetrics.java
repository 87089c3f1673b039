package io.castellan.server.kafka.quota;

import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.MetricDescriptor;
import io.castellan.server.metrics.MetricLabels;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.PerEntityMetrics;
import java.util.ArrayList;
import java.util.List;

/** Registers the metrics of client quota usage and throttling. */
public final class ClientQuotaMetrics {
  private record Usage(QuotaEntity entity, double perSecond, double tokens, double throttleMs) {}

  private ClientQuotaMetrics() {}

  /**
   * Registers the quota metrics: the usage of each recently active user, client ID or IP address,
   * and the totals per quota type.
   */
  public static void declare(MetricRegistry registry, ClientQuotaManager quotas) {
    declare(registry, quotas, ClientQuotaType.PRODUCER_BYTE_RATE, "Produce", "byte-rate");
    declare(registry, quotas, ClientQuotaType.CONSUMER_BYTE_RATE, "Fetch", "byte-rate");
    declare(registry, quotas, ClientQuotaType.REQUEST_PERCENTAGE, "Request", "request-time");
    declare(
        registry,
        quotas,
        ClientQuotaType.CONTROLLER_MUTATION_RATE,
        "ControllerMutation",
        "mutation-rate");

    String prefix = "kafka_server_socket_server_metrics_ip_";
    PerEntityMetrics<Usage> addresses =
        usages(registry, quotas, ClientQuotaType.CONNECTION_CREATION_RATE);
    addresses.gauge(
        new MBeanNamePrefix("kafka.server", "socket-server-metrics")
            .attribute(
                "connection-accept-rate", "Usage of the connection_creation_rate quota per second")
            .withPrometheusName(prefix + "connection_accept_rate"),
        Usage::perSecond);
    addresses.gauge(
        MetricDescriptor.of(prefix + "throttle_time", "Last throttle time in milliseconds"),
        Usage::throttleMs);
  }

  private static void declare(
      MetricRegistry registry,
      ClientQuotaManager quotas,
      ClientQuotaType quotaType,
      String typeName,
      String rateName) {
    MBeanNamePrefix type = new MBeanNamePrefix("kafka.server", typeName);
    PerEntityMetrics<Usage> clients = usages(registry, quotas, quotaType);
    clients.gauge(
        type.attribute(rateName, "Usage of the " + quotaType.key() + " quota per second"),
        Usage::perSecond);
    if (quotaType == ClientQuotaType.CONTROLLER_MUTATION_RATE) {
      clients.gauge(
          type.attribute("tokens", "Mutations left before throttling starts"), Usage::tokens);
    }
    clients.gauge(
        type.attribute("throttle-time", "Last throttle time in milliseconds"), Usage::throttleMs);

    PerEntityMetrics<ClientQuotaManager> totals = registry.forOne(quotas, MetricLabels.NONE);
    totals.gauge(
        type.attribute("queue-size", "Connections that this quota is throttling"),
        manager -> (double) manager.throttledCount(quotaType));
    if (quotaType == ClientQuotaType.REQUEST_PERCENTAGE) {
      totals.gauge(
          type.attribute(
              "exempt-request-time",
              "Percentage of a thread's time used by requests that are exempt from quotas"),
          ClientQuotaManager::exemptPercent);
    }
  }

  private static PerEntityMetrics<Usage> usages(
      MetricRegistry registry, ClientQuotaManager quotas, ClientQuotaType quotaType) {
    return registry.forEach(
        () -> {
          List<Usage> usages = new ArrayList<>();
          quotas.forEachUsage((usedType, entity, perSecond, tokens, throttleMs) -> {
            if (usedType == quotaType) {
              usages.add(new Usage(entity, perSecond, tokens, (double) throttleMs));
            }
          });
          return usages;
        },
        usage ->
            MetricLabels.of(
                "user",
                usage.entity.user(),
                "client-id",
                usage.entity.client(),
                "ip",
                usage.entity.address()));
  }
}
