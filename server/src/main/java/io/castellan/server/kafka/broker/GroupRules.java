package io.castellan.server.kafka.broker;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.GroupConfig;
import io.castellan.server.config.Settings;
import io.castellan.server.kafka.cluster.ClusterImage;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Caches the effective config of the groups of one type: each group's overrides on top of the
 * broker's defaults. Thread-safe. It may be called for every delivered record, so a group's config
 * is parsed again only when it or the broker config has changed.
 *
 * @param <R> the parsed config type
 */
final class GroupRules<R> {
  private static final Logger log = LoggerFactory.getLogger(GroupRules.class);

  private final Supplier<Settings> broker;
  private final Supplier<ClusterImage> cluster;
  private final Function<Settings, R> reading;
  private volatile OfBroker<R> ofBroker;
  private final Map<String, Own<R>> byGroup = new ConcurrentHashMap<>();

  /** The parsed config for groups without overrides. */
  private record OfBroker<R>(Settings source, R rules) {}

  /**
   * The parsed config of a group with overrides.
   *
   * @param source the group's overrides
   * @param above the broker config that supplied the defaults
   */
  private record Own<R>(Map<String, String> source, Settings above, R rules) {}

  /**
   * Creates an empty cache.
   *
   * @param broker supplies the current broker config, as the same instance until it changes
   * @param reading parses a group's config, including inherited values
   */
  GroupRules(
      Supplier<Settings> broker, Supplier<ClusterImage> cluster, Function<Settings, R> reading) {
    this.broker = broker;
    this.cluster = cluster;
    this.reading = reading;
    this.ofBroker = ofBroker(broker.get());
  }

  private OfBroker<R> ofBroker(Settings now) {
    return new OfBroker<>(now, reading.apply(GroupConfig.settings(Map.of(), now)));
  }

  /** Returns the current config of a group, whether or not the group exists. */
  R of(String groupId) {
    Map<String, String> source = cluster.get().groupConfig(groupId);
    Settings above = broker.get();
    OfBroker<R> common = ofBroker;
    if (common.source != above) {
      common = ofBroker(above);
      ofBroker = common;
    }
    if (source.isEmpty()) {
      byGroup.remove(groupId);
      return common.rules;
    }
    Own<R> known = byGroup.get(groupId);
    if (known == null || known.above != above || !known.source.equals(source)) {
      known = new Own<>(source, above, read(groupId, source, common));
      byGroup.put(groupId, known);
    }
    return known.rules;
  }

  private R read(String groupId, Map<String, String> source, OfBroker<R> common) {
    try {
      return reading.apply(GroupConfig.settings(source, common.source));
    } catch (ConfigException | IllegalArgumentException e) {
      log.warn(
          "Invalid group config; using the broker defaults group={} reason={}",
          groupId,
          e.getMessage());
      return common.rules;
    }
  }
}
