package io.castellan.server.kafka.broker;

import io.castellan.server.config.BrokerLayers;
import io.castellan.server.config.CleanerSettings;
import io.castellan.server.config.ConfigException;
import io.castellan.server.config.DynamicKeys;
import io.castellan.server.config.LogSettings;
import io.castellan.server.config.Settings;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.controller.EntityAdmin;
import io.castellan.server.kafka.partition.PartitionHost;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks dynamic broker config (KIP-226) and applies changes to topic defaults and connection
 * limits. Written by the controller lane, read by any thread.
 */
final class DynamicSettings {
  private static final Logger log = LoggerFactory.getLogger(DynamicSettings.class);

  private final Settings file;
  private final String brokerId;
  private final List<Consumer<Settings>> followers = new CopyOnWriteArrayList<>();
  private volatile Settings effective;
  private Set<String> seenKeys = Set.of();

  DynamicSettings(Settings file, int brokerId) {
    this.file = file;
    this.brokerId = String.valueOf(brokerId);
    this.effective = file;
  }

  /** Returns the config that is currently in effect. */
  Settings effective() {
    return effective;
  }

  /**
   * Passes the effective config to a subscriber, immediately and after every change.
   *
   * @param follower called on the controller lane; must not block
   */
  void follow(Consumer<Settings> follower) {
    followers.add(follower);
    follower.accept(effective);
  }

  /**
   * Reads the dynamic config before the broker joins the cluster, because opening the logs depends
   * on it. Invalid values are logged later, when the first cluster image arrives.
   *
   * @return a future that completes when the config is loaded, and fails if a log config refers to
   *     a config provider value that cannot be resolved
   */
  CompletableFuture<Void> begin(EntityAdmin stored) {
    CompletableFuture<Void> known = new CompletableFuture<>();
    stored.read(
        "brokers/" + BrokerLayers.DEFAULT_NAME,
        (unread, forAll) ->
            stored.read(
                "brokers/" + brokerId,
                (error, own) -> {
                  try {
                    beginWith(forAll.settings(), own.settings());
                    known.complete(null);
                  } catch (ConfigException e) {
                    known.completeExceptionally(
                        new ConfigException(
                            "Invalid dynamic broker config in ZooKeeper: " + e.getMessage()));
                  }
                }));
    return known;
  }

  private void beginWith(Map<String, String> forAll, Map<String, String> own) {
    checkFetched(forAll, own);
    try {
      Settings read = usable(forAll, own, problem -> {});
      // validated here because the log layer reads it next and cannot reject it
      LogSettings.of(read);
      effective = read;
    } catch (ConfigException e) {
      log.debug(
          "Using server.properties until the first cluster image arrives, because the dynamic"
              + " broker config is invalid: {}",
          e.getMessage());
    }
  }

  private void checkFetched(Map<String, String> forAll, Map<String, String> own) {
    BrokerLayers.checkFetchedOfLogs(file, forAll, own.keySet());
    BrokerLayers.checkFetchedOfLogs(file, own, Set.of());
  }

  private Settings usable(
      Map<String, String> forAll, Map<String, String> own, Consumer<String> onProblem) {
    Settings usable = BrokerLayers.usable(file, forAll, own, onProblem).effective();
    CleanerSettings.of(usable); // validated here because subscribers cannot reject it
    return usable;
  }

  /** Applies the dynamic config changes in a new cluster image that affect this broker. */
  void onImage(
      ClusterImage before, ClusterImage after, Listeners listeners, PartitionHost partitions) {
    Map<String, String> forAll = after.brokerConfig(BrokerLayers.DEFAULT_NAME);
    Map<String, String> own = after.brokerConfig(brokerId);
    if (forAll.equals(before.brokerConfig(BrokerLayers.DEFAULT_NAME))
        && own.equals(before.brokerConfig(brokerId))) {
      return;
    }
    logKeysWithoutEffect(forAll, own);
    try {
      checkFetched(forAll, own);
      Settings changed = usable(forAll, own, DynamicSettings::passOver);
      listeners.update(changed);
      effective = changed;
    } catch (ConfigException e) {
      log.error(
          "Invalid dynamic broker config; keeping the previous config: {}",
          BrokerLayers.told(e, file, List.of(forAll, own)));
      return;
    }
    after
        .topics()
        .keySet()
        .forEach(topic -> partitions.updateTopicConfig(topic, after.topicConfig(topic)));
    followers.forEach(follower -> follower.accept(effective));
    log.info(
        "Applied dynamic broker config clusterDefaults={} perBroker={}",
        forAll.keySet(),
        own.keySet());
  }

  /** Warns about configs that have no effect, once per key for as long as the key stays set. */
  private void logKeysWithoutEffect(Map<String, String> forAll, Map<String, String> own) {
    Set<String> names = new TreeSet<>(forAll.keySet());
    names.addAll(own.keySet());
    for (String name : names) {
      String reason = seenKeys.contains(name) ? null : DynamicKeys.whyWithoutEffect(name);
      if (reason != null) {
        log.warn("Dynamic broker config is stored but has no effect: {} key={}", reason, name);
      }
    }
    seenKeys = names;
  }

  private static void passOver(String problem) {
    log.error("Skipping invalid dynamic broker config: {}", problem);
  }
}
