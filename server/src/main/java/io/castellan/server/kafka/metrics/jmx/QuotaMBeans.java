package io.castellan.server.kafka.metrics.jmx;

import io.castellan.server.kafka.quota.ClientQuotaManager;
import io.castellan.server.kafka.quota.ClientQuotaType;
import io.castellan.server.kafka.quota.QuotaEntity;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The MBeans that report each quota entity's usage and throttle time. Owned by the MBean lane. */
final class QuotaMBeans {
  /** The latest usage of one quota entity. Written on the MBean lane and read by JMX threads. */
  private static final class Usage {
    volatile double perSecond;
    volatile double tokens;
    volatile double throttleTimeMs;
  }

  private final Map<String, Usage> registered = new HashMap<>();

  /** Adds and removes MBeans to match the entities with recent usage. */
  void update(BrokerMBeanManager beans, ClientQuotaManager quotas) {
    addTotals(beans, quotas);
    Set<String> stale = new HashSet<>(registered.keySet());
    quotas.forEachUsage(
        (quotaType, entity, perSecond, tokens, throttleTimeMs) -> {
          String name = "kafka.server:type=" + type(quotaType) + tags(entity);
          stale.remove(name);
          Usage usage = registered.computeIfAbsent(name, absentName -> new Usage());
          usage.perSecond = perSecond;
          usage.tokens = tokens;
          usage.throttleTimeMs = throttleTimeMs;
          beans.add(name, () -> bean(quotaType, usage));
        });
    for (String name : stale) {
      registered.remove(name);
      beans.remove(name);
    }
  }

  /**
   * Adds the number of throttled connections per quota type, and the request time that is exempt
   * from quotas.
   */
  private static void addTotals(BrokerMBeanManager beans, ClientQuotaManager quotas) {
    for (ClientQuotaType quotaType : ClientQuotaType.values()) {
      if (!quotaType.isIpQuota()) {
        Map<String, Supplier<Object>> values = new LinkedHashMap<>();
        values.put("queue-size", () -> (double) quotas.throttledCount(quotaType));
        if (quotaType == ClientQuotaType.REQUEST_PERCENTAGE) {
          values.put("exempt-request-time", quotas::exemptPercent);
        }
        beans.add("kafka.server:type=" + type(quotaType), () -> KafkaMetricMBean.of(values));
      }
    }
  }

  private static KafkaMetricMBean bean(ClientQuotaType quotaType, Usage usage) {
    Map<String, Supplier<Object>> values = new LinkedHashMap<>();
    values.put(rateAttribute(quotaType), () -> usage.perSecond);
    if (quotaType == ClientQuotaType.CONTROLLER_MUTATION_RATE) {
      values.put("tokens", () -> usage.tokens);
    }
    if (quotaType != ClientQuotaType.CONNECTION_CREATION_RATE) {
      values.put("throttle-time", () -> usage.throttleTimeMs);
    }
    return KafkaMetricMBean.of(values);
  }

  private static String type(ClientQuotaType quotaType) {
    return switch (quotaType) {
      case PRODUCER_BYTE_RATE -> "Produce";
      case CONSUMER_BYTE_RATE -> "Fetch";
      case REQUEST_PERCENTAGE -> "Request";
      case CONTROLLER_MUTATION_RATE -> "ControllerMutation";
      case CONNECTION_CREATION_RATE -> "socket-server-metrics";
    };
  }

  private static String rateAttribute(ClientQuotaType quotaType) {
    return switch (quotaType) {
      case PRODUCER_BYTE_RATE, CONSUMER_BYTE_RATE -> "byte-rate";
      case REQUEST_PERCENTAGE -> "request-time";
      case CONTROLLER_MUTATION_RATE -> "mutation-rate";
      case CONNECTION_CREATION_RATE -> "connection-accept-rate";
    };
  }

  private static String tags(QuotaEntity entity) {
    return tag("user", entity.user())
        + tag("client-id", entity.client())
        + tag("ip", entity.address());
  }

  private static String tag(String key, @Nullable String value) {
    return value == null || value.isEmpty()
        ? ""
        : "," + key + "=" + MBeanNameSanitizer.quoteIfNeeded(value);
  }
}
