package io.castellan.server.kafka.network;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.MetricLabels;
import io.castellan.server.metrics.MetricRegistry;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts the requests of the versions that Apache Kafka 4 has removed (KIP-896), which shows the
 * clients that could not move there. Thread-safe.
 */
final class DeprecatedRequests {
  /** Clients choose their own software names. */
  private static final int MAX_KEYS = 1_000;

  private record Key(ApiKey api, short version, ClientSoftwareInfo software) {}

  private final Map<Key, LongAdder> counts = new ConcurrentHashMap<>();

  /** Returns the oldest version of an API that is not deprecated. */
  static int oldestCurrentVersion(ApiKey api) {
    return switch (api) {
      case FETCH -> 4;
      case PRODUCE -> 3;
      case OFFSET_COMMIT, CREATE_TOPICS, OFFSET_FOR_LEADER_EPOCH, ALTER_PARTITION -> 2;
      case LIST_OFFSETS,
          OFFSET_FETCH,
          DELETE_TOPICS,
          WRITE_TXN_MARKERS,
          DESCRIBE_ACLS,
          CREATE_ACLS,
          DELETE_ACLS,
          DESCRIBE_CONFIGS,
          ALTER_REPLICA_LOG_DIRS,
          DESCRIBE_LOG_DIRS,
          CREATE_DELEGATION_TOKEN,
          RENEW_DELEGATION_TOKEN,
          EXPIRE_DELEGATION_TOKEN,
          DESCRIBE_DELEGATION_TOKEN ->
          1;
      default -> 0;
    };
  }

  void onRequest(ApiKey api, short version, ClientSoftwareInfo software) {
    if (version < oldestCurrentVersion(api)) {
      Key key = new Key(api, version, software);
      if (counts.size() >= MAX_KEYS && !counts.containsKey(key)) {
        key = new Key(api, version, ClientSoftwareInfo.UNKNOWN);
      }
      counts.computeIfAbsent(key, first -> new LongAdder()).increment();
    }
  }

  void declareMetrics(MetricRegistry registry) {
    registry
        .forEach(counts::entrySet, entry -> labels(entry.getKey()))
        .counter(
            new MBeanNamePrefix("kafka.network", "RequestMetrics")
                .metric(
                    "DeprecatedRequestsPerSec",
                    "Requests of a version that Kafka 4 has removed, by `request`, `version` and client software"),
            "requests",
            entry -> entry.getValue().sum());
  }

  private static MetricLabels labels(Key key) {
    return MetricLabels.of(
        "request", key.api.displayName(),
        "version", Short.toString(key.version),
        "clientSoftwareName", key.software.name(),
        "clientSoftwareVersion", key.software.version());
  }
}
