package io.castellan.server.kafka.zk.membership;

import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.ClusterMetadataDelta;
import io.castellan.server.kafka.zk.data.ConfigChangeNotificationZnode;
import io.castellan.server.kafka.zk.data.ConfigPaths;
import io.castellan.server.kafka.zk.data.EntityConfigZnode;
import io.castellan.server.kafka.zk.data.FeatureZnode;
import io.castellan.server.kafka.zk.store.KafkaClusterZnodeReader;
import io.castellan.server.kafka.zk.store.QuotaEntityConfigReader;
import io.castellan.server.kafka.zk.store.RetryingZkClient;
import io.castellan.zk.protocol.KeeperError;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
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
final class DynamicConfigWatcher {
  private static final Logger log = LoggerFactory.getLogger(DynamicConfigWatcher.class);

  /** How long a change notification is kept so that every broker sees it. */
  private static final long NOTIFICATION_RETENTION_MS = TimeUnit.MINUTES.toMillis(15);

  private final RetryingZkClient znodes;
  private final KafkaClusterZnodeReader reader;
  private final QuotaEntityConfigReader quotaEntities;
  private final GroupAndTelemetryConfigWatcher groupAndMetricsConfigs;
  private final FinalizedFeatureWatcher features;
  private final LongSupplier wallClockMs;
  private final Supplier<ClusterImage> image;
  private final Consumer<ClusterMetadataDelta> publish;
  private final BiConsumer<String, Map<String, String>> onTopicConfig;
  private final Runnable onBrokerConfig;
  private final Map<String, Long> seenCtimeMs = new HashMap<>();
  private long lastSequence = -1;

  /**
   * True while all configs are being loaded. Change notifications are deferred until the load has
   * published its results, which could otherwise overwrite a newer value with an older one.
   */
  private boolean loading;

  private boolean notifiedDuringLoad;

  /**
   * Creates the watcher.
   *
   * @param image supplies the cluster image, including all changes published so far
   * @param publish makes config changes visible
   * @param onTopicConfig called when a topic's config changes
   * @param onBrokerConfig runs when a broker's config or the cluster-wide default changes
   */
  DynamicConfigWatcher(
      RetryingZkClient znodes,
      LongSupplier wallClockMs,
      Supplier<ClusterImage> image,
      Consumer<ClusterMetadataDelta> publish,
      BiConsumer<String, Map<String, String>> onTopicConfig,
      Runnable onBrokerConfig,
      Consumer<String> onUnknownFeature) {
    this.znodes = znodes;
    this.reader = new KafkaClusterZnodeReader(znodes);
    this.quotaEntities = new QuotaEntityConfigReader(znodes);
    this.groupAndMetricsConfigs = new GroupAndTelemetryConfigWatcher(znodes, publish);
    this.features = new FinalizedFeatureWatcher(znodes, publish, onUnknownFeature);
    this.wallClockMs = wallClockMs;
    this.image = image;
    this.publish = publish;
    this.onTopicConfig = onTopicConfig;
    this.onBrokerConfig = onBrokerConfig;
  }

  /** Sets the watches and loads all configs. Called again in each new session. */
  void start(Runnable done) {
    groupAndMetricsConfigs.start();
    features.refresh();
    seenCtimeMs.clear();
    loading = true;
    reader.childNames(
        ConfigChangeNotificationZnode.PARENT,
        names -> {
          // Recompute the last notification sequence number from scratch, because it decreases if
          // ZooKeeper was restored from a backup or wiped.
          lastSequence = -1;
          for (String name : names) {
            lastSequence = Math.max(lastSequence, ConfigChangeNotificationZnode.sequence(name));
            recordCreationTime(name);
          }
          readAll(done);
        });
  }

  /** Handles a watch event and returns whether it was about configs or features. */
  boolean onEvent(String path) {
    if (path.equals(FeatureZnode.PATH)) {
      features.refresh();
    } else if (path.equals(ConfigChangeNotificationZnode.PARENT)) {
      if (loading) {
        notifiedDuringLoad = true;
      } else {
        onNotifications();
      }
    } else {
      return groupAndMetricsConfigs.onEvent(path);
    }
    return true;
  }

  private void onNotifications() {
    reader.childNames(
        ConfigChangeNotificationZnode.PARENT,
        names -> {
          List<String> newNames = new ArrayList<>();
          for (String name : names) {
            if (ConfigChangeNotificationZnode.sequence(name) > lastSequence) {
              newNames.add(name);
            }
          }
          newNames.sort(Comparator.comparingLong(ConfigChangeNotificationZnode::sequence));
          for (String name : newNames) {
            lastSequence = ConfigChangeNotificationZnode.sequence(name);
            onNotification(name);
          }
          purgeOldNotifications();
        });
  }

  private void onNotification(String name) {
    String path = ConfigChangeNotificationZnode.PARENT + "/" + name;
    znodes.read(
        path,
        false,
        result -> {
          if (!result.isOk()) {
            return;
          }
          seenCtimeMs.put(name, result.get().stat().ctimeMs());
          String changed = ConfigChangeNotificationZnode.decode(path, result.get().data());
          ConfigEntity entity = changed == null ? null : ConfigPaths.parseOrNull(changed);
          if (changed == null || entity == null) {
            log.warn("Ignoring a config change notification in an unknown format path={}", path);
          } else if (entity.isTopic() || entity.isBroker() || entity.isUser()) {
            reader.configIfReadable(
                EntityConfigZnode.ROOT + "/" + changed,
                config -> onChanged(entity, changed.substring(changed.indexOf('/') + 1), config));
          } else {
            quotaEntities.read(changed, publish);
          }
        });
  }

  private void onChanged(ConfigEntity entity, String znode, Map<String, String> config) {
    ClusterMetadataDelta delta = new ClusterMetadataDelta();
    delta.putConfig(entity, config);
    publish.accept(delta);
    if (entity.isTopic()) {
      log.info("Topic config changed topic={} config={}", znode, config);
      onTopicConfig.accept(entity.name(), config);
    } else if (entity.isBroker()) {
      log.info("Broker config changed broker={} keys={}", znode, config.keySet());
      onBrokerConfig.run();
    } else {
      log.info(
          "User config (quotas or SCRAM credentials) changed user={} keys={}",
          znode,
          config.keySet());
    }
  }

  /**
   * Loads all configs from ZooKeeper, and removes the users whose znode is gone.
   *
   * <p>A topic or broker whose config znode is missing keeps its cached config. Removing all
   * overrides only empties that znode, so a missing one suggests that ZooKeeper lost data.
   * Reverting to the default retention in that case could delete records.
   */
  private void readAll(Runnable done) {
    ClusterMetadataDelta delta = new ClusterMetadataDelta();
    readBrokers(
        delta,
        () ->
            readChildConfigs(
                EntityConfigZnode.TOPICS,
                (topic, config) -> {
                  delta.putTopicConfig(topic, config);
                  // Notify the listener of every topic's config, changed or not, because a change
                  // notification may have been missed while the broker had no ZooKeeper session.
                  onTopicConfig.accept(topic, config);
                },
                () ->
                    readUsers(
                        delta,
                        () ->
                            quotaEntities.readAll(
                                delta,
                                () -> {
                                  publish.accept(delta);
                                  onLoaded();
                                  done.run();
                                }))));
  }

  private void onLoaded() {
    loading = false;
    if (notifiedDuringLoad) {
      notifiedDuringLoad = false;
      onNotifications();
    }
  }

  private void readBrokers(ClusterMetadataDelta delta, Runnable done) {
    listConfigs(
        EntityConfigZnode.BROKERS,
        names ->
            reader.configs(
                EntityConfigZnode.BROKERS,
                names,
                (name, config) -> delta.putConfig(ConfigPaths.parse("brokers/" + name), config),
                unreadable -> {
                  ConfigEntity broker = ConfigPaths.parse("brokers/" + unreadable);
                  // It may ask for a longer retention than server.properties does.
                  if (image.get().config(broker).isEmpty()) {
                    log.error(
                        "Cannot read a dynamic broker config, so the default retention is unlimited until it is set again broker={}",
                        unreadable);
                    delta.putConfig(
                        broker, Map.of("log.retention.ms", "-1", "log.retention.bytes", "-1"));
                  }
                },
                done));
  }

  private void readUsers(ClusterMetadataDelta delta, Runnable done) {
    listConfigs(
        EntityConfigZnode.USERS,
        names -> {
          removeUsersExcept(names);
          reader.configs(
              EntityConfigZnode.USERS,
              names,
              (name, config) -> delta.putConfig(ConfigPaths.parse("users/" + name), config),
              done);
        });
  }

  /**
   * Removes the credentials and quotas of users that have no znode. The removal is applied to the
   * metadata cache at once rather than at the end of the config reload. A delayed removal could hit
   * a user that was recreated in the meantime.
   */
  private void removeUsersExcept(List<String> znodeNames) {
    Set<String> deleted = new HashSet<>(image.get().userConfigs().keySet());
    znodeNames.forEach(name -> deleted.remove(ConfigPaths.quotaName(name)));
    ClusterMetadataDelta delta = new ClusterMetadataDelta();
    for (String user : deleted) {
      log.info(
          "Removing the quotas and SCRAM credentials of a user whose znode no longer exists"
              + " entity={}",
          ConfigEntity.user(user));
      delta.putConfig(ConfigEntity.user(user), Map.of());
    }
    publish.accept(delta);
  }

  private void readChildConfigs(
      String parent, BiConsumer<String, Map<String, String>> action, Runnable done) {
    listConfigs(parent, names -> reader.configs(parent, names, action, done));
  }

  private void listConfigs(String parent, Consumer<List<String>> done) {
    znodes.children(
        parent,
        false,
        result -> {
          if (result.isOk() || result.error() == KeeperError.NO_NODE) {
            done.accept(result.isOk() ? result.get().children() : List.of());
          } else if (result.error() != KeeperError.SESSION_EXPIRED) {
            log.error(
                "Cannot list configs in ZooKeeper, so the broker cannot register. Check the ACL of"
                    + " the znode and restart the broker path={} error={}",
                parent,
                result.error());
          }
        });
  }

  private void recordCreationTime(String name) {
    znodes.exists(
        ConfigChangeNotificationZnode.PARENT + "/" + name,
        false,
        result -> {
          if (result.isOk()) {
            seenCtimeMs.put(name, result.get().stat().ctimeMs());
          }
        });
  }

  private void purgeOldNotifications() {
    long cutoffMs = wallClockMs.getAsLong() - NOTIFICATION_RETENTION_MS;
    seenCtimeMs
        .entrySet()
        .removeIf(seen -> {
          boolean old = seen.getValue() < cutoffMs;
          if (old) {
            znodes.delete(ConfigChangeNotificationZnode.PARENT + "/" + seen.getKey(), _ -> {});
          }
          return old;
        });
  }
}
