package io.castellan.server.ops.brokers;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.message.ApiVersions;
import io.castellan.server.kafkaclient.ClusterException;
import io.castellan.server.kafkaclient.KafkaCall;
import io.castellan.server.kafkaclient.admin.ConfigCalls;
import io.castellan.server.kafkaclient.admin.ConfigTarget;
import io.castellan.server.kafkaclient.admin.DescribedConfig;
import io.castellan.server.kafkaclient.admin.ReportCalls;
import io.castellan.server.ops.client.KafkaClusterClient;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The software of a broker. Kafka's protocol has no request for that, so an Apache broker's release
 * is known only as a lower bound.
 *
 * @param castellan Castellan's version; null for other software, or if the user may not ask
 * @param kafka the latest release of Apache Kafka that is recognized by its requests
 */
public record BrokerVersion(@Nullable String castellan, String kafka) {
  private static final String BEFORE_THE_KEY = "before 0.6";

  /** A request's version that first appeared in a release. */
  private record Mark(String release, ApiKey api, int version) {}

  private static final List<Mark> MARKS =
      List.of(
          new Mark("4.4", ApiKey.API_VERSIONS, 5),
          new Mark("4.3", ApiKey.DESCRIBE_LOG_DIRS, 5),
          new Mark("4.2", ApiKey.LIST_OFFSETS, 11),
          new Mark("4.1", ApiKey.FETCH, 18),
          new Mark("4.0", ApiKey.METADATA, 13),
          new Mark("3.9", ApiKey.FETCH, 17),
          new Mark("3.8", ApiKey.PRODUCE, 11),
          new Mark("3.7", ApiKey.FETCH, 16),
          new Mark("3.5", ApiKey.FETCH, 15),
          new Mark("3.3", ApiKey.DESCRIBE_LOG_DIRS, 4),
          new Mark("3.1", ApiKey.FETCH, 13),
          new Mark("3.0", ApiKey.LIST_TRANSACTIONS, 0),
          new Mark("2.8", ApiKey.DESCRIBE_CLUSTER, 0),
          new Mark("2.7", ApiKey.FETCH, 12),
          new Mark("2.6", ApiKey.DESCRIBE_CLIENT_QUOTAS, 0),
          new Mark("2.4", ApiKey.OFFSET_DELETE, 0),
          new Mark("2.3", ApiKey.FETCH, 11),
          new Mark("2.1", ApiKey.FETCH, 10),
          new Mark("2.0", ApiKey.FETCH, 8),
          new Mark("1.1", ApiKey.FETCH, 7),
          new Mark("1.0", ApiKey.FETCH, 6));

  /**
   * Asks some brokers at once, and leaves out those that do not respond.
   *
   * @param onDenial receives a message if the user is not authorized to read Castellan's version
   */
  public static Map<Integer, BrokerVersion> fetch(
      KafkaClusterClient kafka, Collection<Integer> brokers, Consumer<String> onDenial) {
    Map<Integer, KafkaCall<?, ApiVersions.Response>> calls = new TreeMap<>();
    brokers.forEach(id -> calls.put(id, kafka.apiVersionsCall()));
    Map<Integer, ApiVersions.Response> apis = kafka.sendToEach(calls, silent -> {});
    Map<Integer, String> castellan = read(kafka, apis.keySet(), ReportCalls.VERSION_KEY, onDenial);
    Set<Integer> others = new HashSet<>(apis.keySet());
    others.removeAll(castellan.keySet());
    read(kafka, others, ReportCalls.CLIENTS_KEY, denied -> {})
        .keySet()
        .forEach(id -> castellan.put(id, BEFORE_THE_KEY));
    Map<Integer, BrokerVersion> versions = new TreeMap<>();
    apis.forEach((id, own) ->
        versions.put(id, new BrokerVersion(castellan.get(id), release(own.apiKeys()))));
    return versions;
  }

  private static Map<Integer, String> read(
      KafkaClusterClient kafka, Set<Integer> brokers, String key, Consumer<String> onDenial) {
    Map<Integer, KafkaCall<?, DescribedConfig>> calls = new TreeMap<>();
    brokers.forEach(
        id -> calls.put(id, ConfigCalls.describe(ConfigTarget.broker(id), List.of(key))));
    Map<Integer, String> values = new HashMap<>();
    kafka
        .sendToEach(calls, silent -> {})
        .forEach((id, config) -> {
          config.value(key).ifPresent(value -> values.put(id, value));
          if (ClusterException.isAuthorizationFailure(config.error().code())) {
            onDenial.accept("Castellan's version needs DescribeConfigs on the cluster.");
          }
        });
    return values;
  }

  static String release(List<ApiVersions.Response.ApiVersion> apis) {
    for (Mark mark : MARKS) {
      if (apis.stream()
          .anyMatch(api -> api.apiKey() == mark.api.id() && api.maxVersion() >= mark.version)) {
        return mark.release;
      }
    }
    return "0.11";
  }

  /** Returns {@code Castellan 0.6.0} or {@code Kafka 3.9+}. */
  public String describe() {
    return castellan == null ? "Kafka " + kafka + "+" : ("Castellan " + castellan).strip();
  }
}
