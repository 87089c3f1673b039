package io.castellan.server.kafka.jmx;

import io.castellan.server.kafka.quota.ClientQuotas;
import io.castellan.server.kafka.quota.QuotaEntity;
import io.castellan.server.kafka.quota.QuotaKey;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The MBeans that report each quota entity's usage and throttle time. Owned by the MBean lane. */
final class QuotaBeans {
  /** Written on the MBean lane and read by JMX threads. */
  private static final class Use {
    volatile double perSecond;
    volatile double tokens;
    volatile double heldMs;
  }

  private final Map<String, Use> shown = new HashMap<>();

  /** Adds and removes MBeans to match the entities with recent usage. */
  void update(BrokerBeans beans, ClientQuotas quotas) {
    addTotals(beans, quotas);
    Set<String> gone = new HashSet<>(shown.keySet());
    quotas.read(
        (key, whose, perSecond, tokens, heldMs) -> {
          String name = "kafka.server:type=" + type(key) + tags(whose);
          gone.remove(name);
          Use use = shown.computeIfAbsent(name, fresh -> new Use());
          use.perSecond = perSecond;
          use.tokens = tokens;
          use.heldMs = heldMs;
          beans.add(name, () -> bean(key, use));
        });
    for (String name : gone) {
      shown.remove(name);
      beans.remove(name);
    }
  }

  /**
   * Adds the number of throttled connections per quota type, and the request time that is exempt
   * from quotas.
   */
  private static void addTotals(BrokerBeans beans, ClientQuotas quotas) {
    for (QuotaKey key : QuotaKey.values()) {
      if (!key.isOfAddresses()) {
        Map<String, Supplier<Object>> values = new LinkedHashMap<>();
        values.put("queue-size", () -> (double) quotas.heldCount(key));
        if (key == QuotaKey.REQUEST_PERCENTAGE) {
          values.put("exempt-request-time", quotas::exemptPercent);
        }
        beans.add("kafka.server:type=" + type(key), () -> MetricBean.of(values));
      }
    }
  }

  private static MetricBean bean(QuotaKey key, Use use) {
    Map<String, Supplier<Object>> values = new LinkedHashMap<>();
    values.put(rate(key), () -> use.perSecond);
    if (key == QuotaKey.CONTROLLER_MUTATION_RATE) {
      values.put("tokens", () -> use.tokens);
    }
    if (key != QuotaKey.CONNECTION_CREATION_RATE) {
      values.put("throttle-time", () -> use.heldMs);
    }
    return MetricBean.of(values);
  }

  private static String type(QuotaKey key) {
    return switch (key) {
      case PRODUCER_BYTE_RATE -> "Produce";
      case CONSUMER_BYTE_RATE -> "Fetch";
      case REQUEST_PERCENTAGE -> "Request";
      case CONTROLLER_MUTATION_RATE -> "ControllerMutation";
      case CONNECTION_CREATION_RATE -> "socket-server-metrics";
    };
  }

  private static String rate(QuotaKey key) {
    return switch (key) {
      case PRODUCER_BYTE_RATE, CONSUMER_BYTE_RATE -> "byte-rate";
      case REQUEST_PERCENTAGE -> "request-time";
      case CONTROLLER_MUTATION_RATE -> "mutation-rate";
      case CONNECTION_CREATION_RATE -> "connection-accept-rate";
    };
  }

  private static String tags(QuotaEntity whose) {
    return tag("user", whose.user())
        + tag("client-id", whose.client())
        + tag("ip", whose.address());
  }

  private static String tag(String key, @Nullable String value) {
    return value == null || value.isEmpty() ? "" : "," + key + "=" + BeanName.value(value);
  }
}
