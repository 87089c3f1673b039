package io.castellan.server.kafka.controller;

import io.castellan.server.kafka.cluster.ClusterDelta;
import io.castellan.server.kafka.znodes.ConfigChangeZnode;
import io.castellan.server.kafka.znodes.ConfigZnode;
import io.castellan.server.kafka.znodes.EntityName;
import io.castellan.server.kafka.znodes.FeatureZnode;
import io.castellan.zk.protocol.KeeperError;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the dynamic configs of topics, brokers, users, clients, IP addresses and groups, and the
 * finalized features. Owned by the controller lane.
 *
 * <p>A writer updates the config znode and then creates a change notification. This class watches
 * the notifications and rereads the entity that each one names. Notifications that exist at the
 * start are skipped, because a full load follows.
 */
final class ConfigChanges {
  private static final Logger log = LoggerFactory.getLogger(ConfigChanges.class);

  /** How long a change notification is kept so that every broker sees it. */
  private static final long KEEP_MS = TimeUnit.MINUTES.toMillis(15);

  private static final String TOPICS = "topics/";
  private static final String BROKERS = "brokers/";
  private static final String USERS = "users/";

  private final Znodes znodes;
  private final ClusterReader reader;
  private final EntityReader entities;
  private final OwnConfigs own;
  private final FeatureWatch features;
  private final LongSupplier wallClockMs;
  private final Consumer<ClusterDelta> publish;
  private final BiConsumer<String, Map<String, String>> onTopicConfig;
  private final Runnable onBrokerConfig;
  private final Map<String, Long> seenCtimeMs = new HashMap<>();
  private long lastSequence = -1;

  /**
   * Creates the watcher.
   *
   * @param publish makes config changes visible
   * @param onTopicConfig called when a topic's config changes
   * @param onBrokerConfig runs when a broker's config or the cluster-wide default changes
   */
  ConfigChanges(
      Znodes znodes,
      LongSupplier wallClockMs,
      Consumer<ClusterDelta> publish,
      BiConsumer<String, Map<String, String>> onTopicConfig,
      Runnable onBrokerConfig,
      Consumer<String> onUnknownFeature) {
    this.znodes = znodes;
    this.reader = new ClusterReader(znodes);
    this.entities = new EntityReader(znodes);
    this.own = new OwnConfigs(znodes, publish);
    this.features = new FeatureWatch(znodes, publish, onUnknownFeature);
    this.wallClockMs = wallClockMs;
    this.publish = publish;
    this.onTopicConfig = onTopicConfig;
    this.onBrokerConfig = onBrokerConfig;
  }

  /** Sets the watches and loads all configs. Called again in each new session. */
  void start(Runnable done) {
    own.start();
    features.look();
    seenCtimeMs.clear();
    reader.names(
        ConfigChangeZnode.PARENT,
        names -> {
          for (String name : names) {
            lastSequence = Math.max(lastSequence, ConfigChangeZnode.sequence(name));
            noteAge(name);
          }
          readAll(done);
        });
  }

  /** Handles a watch event and returns whether it was about configs or features. */
  boolean onEvent(String path) {
    if (path.equals(FeatureZnode.PATH)) {
      features.look();
    } else if (path.equals(ConfigChangeZnode.PARENT)) {
      onNotifications();
    } else {
      return own.onEvent(path);
    }
    return true;
  }

  private void onNotifications() {
    reader.names(
        ConfigChangeZnode.PARENT,
        names -> {
          List<String> fresh = new ArrayList<>();
          for (String name : names) {
            if (ConfigChangeZnode.sequence(name) > lastSequence) {
              fresh.add(name);
            }
          }
          fresh.sort(Comparator.comparingLong(ConfigChangeZnode::sequence));
          for (String name : fresh) {
            lastSequence = ConfigChangeZnode.sequence(name);
            onNotification(name);
          }
          purge();
        });
  }

  private void onNotification(String name) {
    String path = ConfigChangeZnode.PARENT + "/" + name;
    znodes.read(
        path,
        false,
        result -> {
          if (!result.isOk()) {
            return;
          }
          seenCtimeMs.put(name, result.get().stat().ctimeMs());
          String entity = ConfigChangeZnode.read(path, result.get().data());
          if (entity == null) {
            log.warn("Ignoring a config change notification in an unknown format path={}", path);
          } else if (entity.startsWith(TOPICS)) {
            readTopic(entity.substring(TOPICS.length()));
          } else if (entity.startsWith(BROKERS)) {
            readBroker(entity.substring(BROKERS.length()));
          } else if (entity.startsWith(USERS) && entity.indexOf('/', USERS.length()) < 0) {
            readUser(entity.substring(USERS.length()));
          } else {
            entities.read(entity, publish);
          }
        });
  }

  private void readTopic(String topic) {
    reader.configIfReadable(
        ConfigZnode.topicPath(topic),
        config -> {
          log.info("Topic config changed topic={} config={}", topic, config);
          ClusterDelta delta = new ClusterDelta();
          delta.putTopicConfig(topic, config);
          publish.accept(delta);
          onTopicConfig.accept(topic, config);
        });
  }

  private void readBroker(String brokerId) {
    reader.configIfReadable(
        ConfigZnode.BROKERS + "/" + brokerId,
        config -> {
          log.info("Broker config changed broker={} keys={}", brokerId, config.keySet());
          ClusterDelta delta = new ClusterDelta();
          delta.putBrokerConfig(brokerId, config);
          publish.accept(delta);
          onBrokerConfig.run();
        });
  }

  private void readUser(String name) {
    reader.configIfReadable(
        ConfigZnode.USERS + "/" + name,
        config -> {
          log.info("User config changed user={} keys={}", name, config.keySet());
          ClusterDelta delta = new ClusterDelta();
          delta.putUserConfig(EntityName.read(name), config);
          publish.accept(delta);
        });
  }

  private void readAll(Runnable done) {
    ClusterDelta delta = new ClusterDelta();
    children(
        ConfigZnode.BROKERS,
        delta::putBrokerConfig,
        () ->
            children(
                ConfigZnode.TOPICS,
                (topic, config) -> {
                  delta.putTopicConfig(topic, config);
                  // The config may have changed between sessions.
                  onTopicConfig.accept(topic, config);
                },
                () ->
                    children(
                        ConfigZnode.USERS,
                        (name, config) -> delta.putUserConfig(EntityName.read(name), config),
                        () ->
                            entities.readAll(
                                delta,
                                () -> {
                                  publish.accept(delta);
                                  done.run();
                                }))));
  }

  private void children(
      String parent, BiConsumer<String, Map<String, String>> each, Runnable done) {
    znodes.children(
        parent,
        false,
        result -> {
          if (result.isOk() || result.error() == KeeperError.NO_NODE) {
            reader.configs(parent, result.isOk() ? result.get().children() : List.of(), each, done);
          }
        });
  }

  private void noteAge(String name) {
    znodes.exists(
        ConfigChangeZnode.PARENT + "/" + name,
        false,
        result -> {
          if (result.isOk()) {
            seenCtimeMs.put(name, result.get().stat().ctimeMs());
          }
        });
  }

  private void purge() {
    long oldest = wallClockMs.getAsLong() - KEEP_MS;
    seenCtimeMs
        .entrySet()
        .removeIf(
            seen -> {
              boolean old = seen.getValue() < oldest;
              if (old) {
                znodes.delete(ConfigChangeZnode.PARENT + "/" + seen.getKey(), ignored -> {});
              }
              return old;
            });
  }
}
