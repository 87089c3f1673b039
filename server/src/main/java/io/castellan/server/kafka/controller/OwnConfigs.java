package io.castellan.server.kafka.controller;

import io.castellan.server.kafka.cluster.ClusterDelta;
import io.castellan.server.kafka.znodes.ConfigZnode;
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
 * <p>They do not use the regular change notifications, because an unknown entity type there
 * permanently blocks an Apache Kafka broker. Instead, a writer touches the type's parent znode,
 * which is watched, and all of its children are read again.
 */
final class OwnConfigs {
  private static final Logger log = LoggerFactory.getLogger(OwnConfigs.class);

  private final Znodes znodes;
  private final ClusterReader reader;
  private final Consumer<ClusterDelta> publish;
  private final Set<String> known = new HashSet<>();

  OwnConfigs(Znodes znodes, Consumer<ClusterDelta> publish) {
    this.znodes = znodes;
    this.reader = new ClusterReader(znodes);
    this.publish = publish;
  }

  /** Sets the watches and loads the configs. Called again in each new session. */
  void start() {
    ConfigZnode.OWN_TYPES.forEach(this::follow);
  }

  /** Handles a watch event and returns whether it was about these configs. */
  boolean onEvent(String path) {
    for (String type : ConfigZnode.OWN_TYPES) {
      if (path.equals(ConfigZnode.ROOT + "/" + type)) {
        follow(type);
        return true;
      }
    }
    return false;
  }

  private void follow(String type) {
    String parent = ConfigZnode.ROOT + "/" + type;
    znodes.exists( // exists() sets a watch even if the znode is missing.
        parent,
        true,
        there -> {
          if (there.isOk()) {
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
    ClusterDelta delta = new ClusterDelta();
    known.removeIf(
        path -> {
          boolean mine = path.startsWith(type + "/");
          if (mine) {
            delta.putEntityConfig(path, Map.of());
          }
          return mine;
        });
    reader.configs(
        ConfigZnode.ROOT + "/" + type,
        names,
        (name, config) -> {
          known.add(type + "/" + name);
          delta.putEntityConfig(type + "/" + name, config);
        },
        () -> {
          log.info("Loaded {} configs for {}", type, names);
          publish.accept(delta);
        });
  }
}
