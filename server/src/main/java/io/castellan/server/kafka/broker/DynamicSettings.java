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
 * The broker's settings as the cluster changes them while it runs (KIP-226): the defaults of topics
 * and the limits of connections follow. Written by the controller lane, read by any thread.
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

  /** What counts now. */
  Settings effective() {
    return effective;
  }

  /**
   * Tell somebody what counts, now and whenever it has changed.
   *
   * @param follower on the controller lane, which must not wait
   */
  void follow(Consumer<Settings> follower) {
    followers.add(follower);
    follower.accept(effective);
  }

  /**
   * Read them before this broker has joined and can follow them: its logs are opened by them.
   *
   * @return completes when they are known; what cannot be used is told of when the image comes.
   *     Fails if a setting of logs stands elsewhere and cannot be had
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
                        new ConfigException("set for brokers in ZooKeeper: " + e.getMessage()));
                  }
                }));
    return known;
  }

  private void beginWith(Map<String, String> forAll, Map<String, String> own) {
    checkFetched(forAll, own);
    try {
      Settings read = usable(forAll, own, problem -> {});
      LogSettings.of(read); // asked for at once, by who cannot refuse either
      effective = read;
    } catch (ConfigException e) {
      log.debug("as in the file, until the image comes: {}", e.getMessage());
    }
  }

  private void checkFetched(Map<String, String> forAll, Map<String, String> own) {
    BrokerLayers.checkFetchedOfLogs(file, forAll, own.keySet());
    BrokerLayers.checkFetchedOfLogs(file, own, Set.of());
  }

  private Settings usable(
      Map<String, String> forAll, Map<String, String> own, Consumer<String> onProblem) {
    Settings usable = BrokerLayers.usable(file, forAll, own, onProblem).effective();
    CleanerSettings.of(usable); // looked at here, since those who follow cannot refuse
    return usable;
  }

  /** The image has changed: take up what concerns this broker. */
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
          "broker settings not usable, those of before stay: {}",
          BrokerLayers.told(e, file, List.of(forAll, own)));
      return;
    }
    after
        .topics()
        .keySet()
        .forEach(topic -> partitions.updateTopicConfig(topic, after.topicConfig(topic)));
    followers.forEach(follower -> follower.accept(effective));
    log.info("broker settings taken up default={} own={}", forAll.keySet(), own.keySet());
  }

  /** Logs each key once for as long as it stays set. */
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
    log.error("broker setting not usable, passed over: {}", problem);
  }
}
