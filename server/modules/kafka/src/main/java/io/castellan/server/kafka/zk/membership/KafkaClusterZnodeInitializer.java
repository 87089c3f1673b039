package io.castellan.server.kafka.zk.membership;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.config.BrokerIdentity;
import io.castellan.server.fault.Fault;
import io.castellan.server.kafka.zk.data.ClusterIdZnode;
import io.castellan.server.kafka.zk.data.KafkaPersistentZkPaths;
import io.castellan.server.kafka.zk.data.MalformedKafkaZnodeException;
import io.castellan.server.kafka.zk.store.RetryingZkClient;
import io.castellan.server.zkclient.ZkOperationResult;
import io.castellan.zk.protocol.CreateMode;
import io.castellan.zk.protocol.KeeperError;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.OptionalInt;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the ZooKeeper steps that precede opening the logs: creates the top-level znodes and resolves
 * the cluster ID and broker ID. Owned by the controller lane.
 */
final class KafkaClusterZnodeInitializer {
  private static final byte[] NO_DATA = {};

  private final RetryingZkClient znodes;
  private final Supplier<Uuid> clusterIdGenerator;
  private final BrokerIdentity configured;
  private final Consumer<String> onFailure;

  /**
   * Creates the initializer.
   *
   * @param clusterIdGenerator generates the ID of a new cluster
   * @param onFailure receives a one-line reason why the broker cannot start
   */
  KafkaClusterZnodeInitializer(
      RetryingZkClient znodes,
      Supplier<Uuid> clusterIdGenerator,
      BrokerIdentity configured,
      Consumer<String> onFailure) {
    this.znodes = znodes;
    this.clusterIdGenerator = clusterIdGenerator;
    this.configured = configured;
    this.onFailure = onFailure;
  }

  /**
   * Creates the chroot and the top-level znodes, then resolves the cluster ID and the broker ID.
   *
   * @param storedClusterId the cluster ID in meta.properties. A broker that has one founds no
   *     cluster.
   * @param storedBrokerId the broker ID in meta.properties
   * @param done receives the cluster ID and the broker ID
   */
  void run(
      @Nullable String storedClusterId,
      OptionalInt storedBrokerId,
      BiConsumer<String, Integer> done) {
    if (storedClusterId == null) {
      initialize(storedBrokerId, done);
      return;
    }
    znodes.exists(
        ClusterIdZnode.PATH,
        false,
        result -> {
          if (result.error() == KeeperError.NO_NODE) {
            onFailure.accept(Fault.METADATA_MISSING.text(storedClusterId));
          } else {
            initialize(storedBrokerId, done);
          }
        });
  }

  private void initialize(OptionalInt storedBrokerId, BiConsumer<String, Integer> done) {
    znodes.createChroot(error -> {
      if (error == KeeperError.OK) {
        createPersistentPaths(() ->
            findClusterId(
                clusterId -> findBrokerId(storedBrokerId, id -> done.accept(clusterId, id))));
      } else {
        fail("create the chroot of zookeeper.connect", error);
      }
    });
  }

  /**
   * Pipelines the creates, so that they share a round trip and an fsync. Those that fail are
   * repeated in order, because after a connection loss a child may be sent before its parent.
   */
  private void createPersistentPaths(Runnable done) {
    List<String> missing = new ArrayList<>(KafkaPersistentZkPaths.ALL);
    znodes.forEach(
        KafkaPersistentZkPaths.ALL,
        (path, next) ->
            znodes.create(
                path,
                null,
                CreateMode.PERSISTENT,
                result -> {
                  if (createdOrExists(result)) {
                    missing.remove(path);
                  }
                  next.run();
                }),
        () -> createInOrder(missing.iterator(), done));
  }

  private static boolean createdOrExists(ZkOperationResult<?> result) {
    return result.isOk() || result.error() == KeeperError.NODE_EXISTS;
  }

  private void createInOrder(Iterator<String> paths, Runnable done) {
    if (!paths.hasNext()) {
      done.run();
      return;
    }
    String path = paths.next();
    znodes.create(
        path,
        null,
        CreateMode.PERSISTENT,
        result -> {
          if (createdOrExists(result)) {
            createInOrder(paths, done);
          } else {
            fail("create " + path, result.error());
          }
        });
  }

  private void findClusterId(Consumer<String> done) {
    znodes.read(
        ClusterIdZnode.PATH,
        false,
        result -> {
          if (result.isOk()) {
            String clusterId;
            try {
              clusterId = ClusterIdZnode.decode(result.get().data());
            } catch (MalformedKafkaZnodeException e) {
              onFailure.accept(String.valueOf(e.getMessage()));
              return;
            }
            done.accept(clusterId);
          } else if (result.error() == KeeperError.NO_NODE) {
            createClusterId(done);
          } else {
            fail("read " + ClusterIdZnode.PATH, result.error());
          }
        });
  }

  private void createClusterId(Consumer<String> done) {
    byte[] data = ClusterIdZnode.encode(clusterIdGenerator.get().toString());
    znodes.create(
        ClusterIdZnode.PARENT,
        null,
        CreateMode.PERSISTENT,
        parent ->
            znodes.create(
                ClusterIdZnode.PATH,
                data,
                CreateMode.PERSISTENT,
                result -> {
                  // Another broker may have created the cluster ID znode first, so read back the
                  // stored ID.
                  if (createdOrExists(result)) {
                    findClusterId(done);
                  } else {
                    fail("create " + ClusterIdZnode.PATH, result.error());
                  }
                }));
  }

  private void findBrokerId(OptionalInt storedBrokerId, Consumer<Integer> done) {
    if (configured.brokerId() >= 0) {
      done.accept(configured.brokerId());
    } else if (storedBrokerId.isPresent()) {
      done.accept(storedBrokerId.getAsInt());
    } else {
      znodes.write(
          KafkaPersistentZkPaths.BROKER_SEQUENCE_ID,
          NO_DATA,
          -1,
          result -> {
            if (result.isOk()) {
              done.accept(configured.reservedMaxId() + result.get().stat().version());
            } else {
              fail(
                  "generate a broker id at " + KafkaPersistentZkPaths.BROKER_SEQUENCE_ID,
                  result.error());
            }
          });
    }
  }

  private void fail(String action, KeeperError error) {
    onFailure.accept("Cannot " + action + " in ZooKeeper (" + error + ")");
  }
}
