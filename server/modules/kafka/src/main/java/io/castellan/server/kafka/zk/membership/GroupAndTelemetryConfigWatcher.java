package io.castellan.server.kafka.zk.membership;

import io.castellan.server.kafka.metadata.ClusterMetadataDelta;
import io.castellan.server.kafka.zk.data.ConfigPaths;
import io.castellan.server.kafka.zk.data.EntityConfigZnode;
import io.castellan.server.kafka.zk.store.KafkaClusterZnodeReader;
import io.castellan.server.kafka.zk.store.RetryingZkClient;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks group configs and client metrics configs, which Apache Kafka supports only in KRaft mode.
 * Owned by the controller lane.
 *
 * <p>These configs do not use the regular change notifications, because a notification with an
 * unknown entity type permanently blocks an Apache Kafka broker. Instead, a writer updates the
 * entity type's parent znode, which is watched, and all of its children are read again.
 */
final class GroupAndTelemetryConfigWatcher {
  private static final Logger log = LoggerFactory.getLogger(GroupAndTelemetryConfigWatcher.class);

  private final RetryingZkClient znodes;
  private final KafkaClusterZnodeReader reader;
  private final Consumer<ClusterMetadataDelta> publish;
  private final Set<String> loadedPaths = new HashSet<>();

  GroupAndTelemetryConfigWatcher(RetryingZkClient znodes, Consumer<ClusterMetadataDelta> publish) {
    this.znodes = znodes;
    this.reader = new KafkaClusterZnodeReader(znodes);
    this.publish = publish;
  }

  /** Sets the watches and loads the configs. Called again in each new session. */
  void start() {
    EntityConfigZnode.KRAFT_ONLY_TYPES.forEach(this::watch);
  }

  /**
   * Handles a ZooKeeper watch event. Returns true if the event was about group configs or client
   * metrics configs.
   */
  boolean onEvent(String path) {
    for (String type : EntityConfigZnode.KRAFT_ONLY_TYPES) {
      if (path.equals(EntityConfigZnode.ROOT + "/" + type)) {
        watch(type);
        return true;
      }
    }
    return false;
  }

  private void watch(String type) {
    String parent = EntityConfigZnode.ROOT + "/" + type;
    znodes.exists( // exists() sets a watch even if the znode is missing.
        parent,
        true,
        exists -> {
          if (exists.isOk()) {
            znodes.children(
                parent,
                false,
                result -> {
                  if (result.isOk()) {
                    read(type, Set.copyOf(result.get().children()));
                  }
                });
          }
        });
  }

  private void read(String type, Set<String> names) {
    ClusterMetadataDelta delta = new ClusterMetadataDelta();
    loadedPaths.removeIf(path -> {
      boolean matchesType = path.startsWith(type + "/");
      if (matchesType) {
        delta.putConfig(ConfigPaths.parse(path), Map.of());
      }
      return matchesType;
    });
    reader.configs(
        EntityConfigZnode.ROOT + "/" + type,
        names,
        (name, config) -> {
          loadedPaths.add(type + "/" + name);
          delta.putConfig(ConfigPaths.parse(type + "/" + name), config);
        },
        () -> {
          log.info("Loaded dynamic configs from ZooKeeper entityType={} names={}", type, names);
          publish.accept(delta);
        });
  }
}
