package io.castellan.server.config;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Where Apache Kafka 4.4 differs from the key tables, which follow 3.9 for the keys that it has.
 */
public final class Kafka4Keys {
  private static final Set<String> LISTS =
      Set.of(
          "advertised.listeners",
          "controller.listener.names",
          "early.start.listeners",
          "listeners",
          "log.dir",
          "log.dirs");

  /** The limit of an hour on future timestamps is left out, because Castellan does not apply it. */
  private static final Map<String, String> DEFAULTS =
      Map.ofEntries(
          Map.entry("group.consumer.assignors", "uniform,range"),
          Map.entry("group.consumer.migration.policy", "bidirectional"),
          Map.entry("group.coordinator.append.linger.ms", "-1"),
          Map.entry("group.coordinator.rebalance.protocols", "classic,consumer,streams"),
          Map.entry("group.coordinator.threads", "4"),
          Map.entry("group.share.partition.max.record.locks", "2000"),
          Map.entry("metric.reporters", "org.apache.kafka.common.metrics.JmxReporter"),
          Map.entry("num.recovery.threads.per.data.dir", "2"),
          Map.entry("remote.log.manager.copier.thread.pool.size", "10"),
          Map.entry("remote.log.manager.expiration.thread.pool.size", "10"),
          Map.entry("remote.log.manager.thread.pool.size", "2"),
          Map.entry("sasl.oauthbearer.expected.audience", ""));

  private static final Set<String> NEW_INTERNAL =
      Set.of(
          "controller.performance.always.log.threshold.ms",
          "controller.performance.sample.period.ms",
          "group.consumer.assignor.offload.enable",
          "group.consumer.regex.refresh.interval.ms",
          "group.share.assignor.offload.enable",
          "group.share.dlq.manager.class.name",
          "group.share.initialize.retry.interval.ms",
          "group.share.persister.class.name",
          "group.streams.acceptable.recovery.lag",
          "group.streams.assignor.offload.enable",
          "group.streams.max.warmup.replicas",
          "group.streams.min.task.offset.interval.ms",
          "group.streams.num.warmup.replicas",
          "group.streams.task.offset.interval.ms",
          "internal.metadata.delete.delay.millis",
          "internal.metadata.log.segment.bytes",
          "internal.metadata.max.batch.size.in.bytes",
          "internal.segment.bytes",
          "remote.log.index.file.cache.ttl.ms",
          "share.coordinator.cold.partition.snapshot.interval.ms",
          "share.coordinator.state.topic.prune.interval.ms");

  private static final Set<String> REMOVED =
      Set.of(
          "alter.config.policy.kraft.compatibility.enable",
          "auto.include.jmx.reporter",
          "broker.id.generation.enable",
          "control.plane.listener.name",
          "controlled.shutdown.max.retries",
          "controlled.shutdown.retry.backoff.ms",
          "delegation.token.master.key",
          "eligible.leader.replicas.enable",
          "group.coordinator.new.enable",
          "group.share.enable",
          "group.share.max.groups",
          "inter.broker.protocol.version",
          "leader.imbalance.per.broker.percentage",
          "log.message.downconversion.enable",
          "log.message.format.version",
          "log.message.timestamp.difference.max.ms",
          "metadata.log.segment.min.bytes",
          "offsets.commit.required.acks",
          "reserved.broker.max.id");

  private Kafka4Keys() {}

  /** Returns a key as Apache Kafka 4 describes it. */
  public static ConfigKey of(ConfigKey key) {
    String name = key.name();
    return new ConfigKey(
        name,
        LISTS.contains(name)
            ? ValueType.LIST
            : name.equals("group.share.max.size") ? ValueType.INT : key.type(),
        DEFAULTS.getOrDefault(name, key.defaultText()),
        key.isReadOnly() && !DynamicBrokerConfigKeys.isReadOnly(name)
            ? KeyScope.CLUSTER_WIDE
            : key.scope(),
        key.allowed(),
        key.inherits(),
        key.line(),
        key.effect(),
        key.meaning());
  }

  /** Returns whether DescribeConfigs lists a broker or topic key only since Apache Kafka 4. */
  public static boolean isAdded(ConfigKey key) {
    return key.line().equals("4")
        ? !NEW_INTERNAL.contains(key.name())
        : key.name().equals("group.consumer.migration.policy");
  }

  /**
   * Returns server.properties without what Apache Kafka 4 overlooks: repeated list elements, and
   * invalid values of the keys that it has removed.
   */
  static Map<String, String> tolerate(Map<String, String> entries, Consumer<String> onWarning) {
    Map<String, String> kept = new TreeMap<>(entries);
    entries.forEach((name, text) -> {
      ConfigKey key = ConfigTable.broker().find(name);
      if (key != null && (LISTS.contains(name) || key.type() == ValueType.LIST)) {
        List<String> elements = ListenerSettings.split(text);
        Set<String> distinct = new LinkedHashSet<>(elements);
        if (distinct.size() < elements.size()) {
          kept.put(name, String.join(",", distinct));
          onWarning.accept(name + " has a repeated element, which is ignored");
        }
      } else if (key != null && isRemoved(key)) {
        try {
          key.parse(text);
        } catch (ConfigException e) {
          kept.remove(name);
          onWarning.accept(e.getMessage() + ". The key is ignored, as in Apache Kafka 4");
        }
      }
    });
    return kept;
  }

  private static boolean isRemoved(ConfigKey key) {
    return key.line().equals("2")
        || key.name().startsWith("zookeeper.")
        || key.name().startsWith("password.encoder.")
        || REMOVED.contains(key.name());
  }
}
