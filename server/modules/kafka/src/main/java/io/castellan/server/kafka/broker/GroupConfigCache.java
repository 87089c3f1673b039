package io.castellan.server.kafka.broker;

import io.castellan.server.config.GroupConfig;
import io.castellan.server.config.Settings;
import io.castellan.server.kafka.metadata.ClusterImage;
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
final class GroupConfigCache<R> {
  private static final Logger log = LoggerFactory.getLogger(GroupConfigCache.class);

  private final Supplier<Settings> brokerConfig;
  private final Supplier<ClusterImage> cluster;
  private final Function<Settings, R> parser;
  private volatile Defaults<R> defaults;
  private final Map<String, GroupEntry<R>> byGroup = new ConcurrentHashMap<>();

  /** The parsed config for groups without overrides. */
  private record Defaults<R>(Settings source, R config) {}

  /**
   * The parsed config of a group that overrides some of the broker's defaults.
   *
   * @param source the group's config overrides
   * @param brokerSettings the broker config that supplied the defaults
   */
  private record GroupEntry<R>(Map<String, String> source, Settings brokerSettings, R config) {}

  /**
   * Creates an empty cache.
   *
   * @param brokerConfig supplies the current broker config, as the same instance until it changes
   * @param parser parses a group's config, including inherited values
   */
  GroupConfigCache(
      Supplier<Settings> brokerConfig,
      Supplier<ClusterImage> cluster,
      Function<Settings, R> parser) {
    this.brokerConfig = brokerConfig;
    this.cluster = cluster;
    this.parser = parser;
    this.defaults = parseDefaults(brokerConfig.get());
  }

  private Defaults<R> parseDefaults(Settings settings) {
    return new Defaults<>(settings, parser.apply(GroupConfig.settings(Map.of(), settings)));
  }

  /** Returns the current config of a group, whether or not the group exists. */
  R get(String groupId) {
    Map<String, String> source = cluster.get().groupConfig(groupId);
    Settings brokerSettings = brokerConfig.get();
    Defaults<R> currentDefaults = defaults;
    if (currentDefaults.source != brokerSettings) {
      currentDefaults = parseDefaults(brokerSettings);
      defaults = currentDefaults;
    }
    if (source.isEmpty()) {
      byGroup.remove(groupId);
      return currentDefaults.config;
    }
    GroupEntry<R> cached = byGroup.get(groupId);
    if (cached == null
        || cached.brokerSettings != brokerSettings
        || !cached.source.equals(source)) {
      cached = new GroupEntry<>(source, brokerSettings, parse(groupId, source, currentDefaults));
      byGroup.put(groupId, cached);
    }
    return cached.config;
  }

  private R parse(String groupId, Map<String, String> source, Defaults<R> currentDefaults) {
    try {
      Map<String, String> bounded = GroupConfig.withinBounds(source, currentDefaults.source);
      if (!bounded.equals(source)) {
        log.warn(
            "A group config is outside this broker's limits; using the nearest values group={} effective={}",
            groupId,
            bounded);
      }
      return parser.apply(GroupConfig.settings(bounded, currentDefaults.source));
    } catch (RuntimeException e) {
      log.warn(
          "Invalid group config; using the broker defaults group={} reason={}",
          groupId,
          e.getMessage());
      return currentDefaults.config;
    }
  }
}
