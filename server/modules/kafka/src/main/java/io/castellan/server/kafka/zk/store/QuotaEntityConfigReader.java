package io.castellan.server.kafka.zk.store;

import io.castellan.server.kafka.metadata.ClusterMetadataDelta;
import io.castellan.server.kafka.zk.data.ConfigPaths;
import io.castellan.server.kafka.zk.data.EntityConfigZnode;
import io.castellan.zk.protocol.KeeperError;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the configs of clients, user-client pairs and IP addresses. Owned by the controller lane.
 */
public final class QuotaEntityConfigReader {
  private static final Logger log = LoggerFactory.getLogger(QuotaEntityConfigReader.class);

  private static final String CLIENTS_SUFFIX = "/clients";

  private final RetryingZkClient znodes;
  private final KafkaClusterZnodeReader reader;

  /** The paths under {@code /config} of the entities that have a config. */
  private final Set<String> loadedPaths = new HashSet<>();

  public QuotaEntityConfigReader(RetryingZkClient znodes) {
    this.znodes = znodes;
    this.reader = new KafkaClusterZnodeReader(znodes);
  }

  /**
   * Rereads the quota config of one entity, such as a client id or an IP address, from ZooKeeper.
   */
  public void read(String entityPath, Consumer<ClusterMetadataDelta> publish) {
    reader.configIfReadable(
        EntityConfigZnode.ROOT + "/" + entityPath,
        config -> {
          log.info("Quota config changed entity={} keys={}", entityPath, config.keySet());
          ClusterMetadataDelta delta = new ClusterMetadataDelta();
          put(delta, entityPath, config);
          publish.accept(delta);
        });
  }

  /**
   * Reads the quota configs of all clients, user-client pairs and IP addresses, and clears the
   * configs of those that no longer exist in ZooKeeper.
   */
  public void readAll(ClusterMetadataDelta delta, Runnable done) {
    Set<String> before = Set.copyOf(loadedPaths);
    before.forEach(path -> delta.putConfig(ConfigPaths.parse(path), Map.of()));
    loadedPaths.clear();
    readChildren(
        "clients",
        delta,
        () ->
            readChildren(
                "ips",
                delta,
                () ->
                    children(
                        "users",
                        users ->
                            znodes.forEach(
                                users,
                                (user, next) ->
                                    readChildren("users/" + user + CLIENTS_SUFFIX, delta, next),
                                done))));
  }

  private void readChildren(String parent, ClusterMetadataDelta delta, Runnable done) {
    children(
        parent,
        names ->
            reader.configs(
                EntityConfigZnode.ROOT + "/" + parent,
                names,
                (name, config) -> put(delta, parent + "/" + name, config),
                done));
  }

  private void children(String parent, Consumer<List<String>> done) {
    znodes.children(
        EntityConfigZnode.ROOT + "/" + parent,
        false,
        result -> {
          if (result.isOk() || result.error() == KeeperError.NO_NODE) {
            done.accept(result.isOk() ? result.get().children() : List.of());
          } else if (result.error() != KeeperError.SESSION_EXPIRED) {
            log.error(
                "Cannot list quotas in ZooKeeper, so the broker cannot register. Check the ACL of"
                    + " the znode and restart the broker path={}/{} error={}",
                EntityConfigZnode.ROOT,
                parent,
                result.error());
          }
        });
  }

  private void put(ClusterMetadataDelta delta, String entityPath, Map<String, String> config) {
    if (config.isEmpty()) {
      loadedPaths.remove(entityPath);
    } else {
      loadedPaths.add(entityPath);
    }
    delta.putConfig(ConfigPaths.parse(entityPath), config);
  }
}
