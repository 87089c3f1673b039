package io.castellan.server.ensemble;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.dynamic.ConfigEntity;
import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.kafka.common.BrokerClusterJoinException;
import io.castellan.server.kafka.common.UuidGenerator;
import io.castellan.server.kafka.zk.data.ClusterIdZnode;
import io.castellan.server.kafka.zk.data.EntityConfigZnode;
import io.castellan.server.zkclient.ZkClient;
import io.castellan.server.zkclient.ZkClientConnectionConfig;
import io.castellan.server.zkclient.ZkClientSettings;
import io.castellan.server.zkclient.ZkMultiOperation;
import io.castellan.server.zkclient.ZkOperationResult;
import io.castellan.server.zkclient.ZkSessionCredentials;
import io.castellan.server.zkclient.ZkSessionEventListener;
import io.castellan.zk.protocol.CreateMode;
import io.castellan.zk.protocol.EventType;
import io.castellan.zk.protocol.KeeperError;
import io.castellan.zk.protocol.data.Acl;
import io.castellan.zk.protocol.message.Exists;
import io.castellan.zk.protocol.message.GetData;
import io.castellan.zk.protocol.message.Multi;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The ZooKeeper session that a node opens first during startup. It waits for the quorum and
 * initializes the cluster if the cluster is new. It then checks that the node's data belongs to
 * this cluster. Used by the startup thread.
 */
final class EnsembleInitializer implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(EnsembleInitializer.class);
  private static final String METADATA_ID_PATH = ClusterIdZnode.PARENT + "/metadata_id";
  private static final int SESSION_TIMEOUT_MS = 10_000;
  private static final int PROGRESS_INTERVAL_SECONDS = 10;

  private final KraftConfig config;
  private final CompletableFuture<String> rejected;
  private final ZkClient zk;

  /** A future that completes when the next ZooKeeper watch event or session event arrives. */
  private volatile CompletableFuture<Boolean> changed = new CompletableFuture<>();

  /**
   * Opens the ZooKeeper session.
   *
   * @param rejected completes with the reason if the controllers reject this node
   */
  EnsembleInitializer(
      KraftConfig config, ZkClientConnectionConfig servers, CompletableFuture<String> rejected) {
    this.config = config;
    this.rejected = rejected;
    this.zk =
        ZkClient.start(
            servers, new ZkClientSettings("", SESSION_TIMEOUT_MS), Runnable::run, new Events());
  }

  /**
   * Waits until the cluster exists, and returns its identity.
   *
   * @param local what the config and the data directories say about the cluster
   * @throws ConfigException if the node does not belong to the cluster or is rejected by it
   */
  EnsembleIdentity join(EnsembleIdentity local) throws InterruptedException {
    while (!clusterExists()) {
      if (config.node().isController()) {
        create(local);
        break;
      }
      await(changed);
    }
    EnsembleIdentity cluster =
        new EnsembleIdentity(
            ClusterIdZnode.decode(read(ClusterIdZnode.PATH)),
            new String(read(METADATA_ID_PATH), StandardCharsets.UTF_8),
            local.voterIds());
    String conflict = cluster.conflictWith(local);
    if (conflict != null) {
      throw cannotJoin(conflict);
    }
    return cluster;
  }

  private boolean clusterExists() throws InterruptedException {
    changed = new CompletableFuture<>();
    ZkOperationResult<Exists.Response> exists =
        call(done -> zk.exists(METADATA_ID_PATH, true, done));
    return exists.isOk();
  }

  /**
   * Creates the new cluster's initial znodes in one multi. If several controllers try at once, one
   * succeeds and the others join its cluster.
   */
  private void create(EnsembleIdentity local) throws InterruptedException {
    if (!local.metadataId().isEmpty()) {
      throw cannotJoin(
          "the node has been part of a cluster, but the quorum has no metadata. Check"
              + " metadata.log.dir on the controllers, and start the one that has the data");
    }
    String clusterId =
        local.clusterId().isEmpty() ? UuidGenerator.next().toString() : local.clusterId();
    List<ZkMultiOperation> znodes = new ArrayList<>();
    znodes.add(znode(ClusterIdZnode.PARENT, null));
    znodes.add(znode(ClusterIdZnode.PATH, ClusterIdZnode.encode(clusterId)));
    znodes.add(
        znode(METADATA_ID_PATH, UuidGenerator.next().toString().getBytes(StandardCharsets.UTF_8)));
    znodes.add(znode(EntityConfigZnode.ROOT, null));
    znodes.add(znode(EntityConfigZnode.USERS, null));
    ControllerScramUsers.initialCredentials(config)
        .forEach((user, credentials) ->
            znodes.add(
                znode(
                    EntityConfigZnode.path(ConfigEntity.user(user)),
                    EntityConfigZnode.encode(credentials))));
    ZkOperationResult<Multi.Response> result = call(done -> zk.multi(znodes, done));
    if (!result.isOk() && result.error() != KeeperError.NODE_EXISTS) {
      throw new BrokerClusterJoinException(
          "Cannot create the cluster's metadata (" + result.error() + ")");
    }
  }

  private static ZkMultiOperation znode(String path, byte @Nullable [] data) {
    return new ZkMultiOperation.CreateNode(path, data, Acl.OPEN, CreateMode.PERSISTENT);
  }

  private byte[] read(String path) throws InterruptedException {
    ZkOperationResult<GetData.Response> result = call(done -> zk.getData(path, false, done));
    if (!result.isOk()) {
      throw new BrokerClusterJoinException(
          "Cannot read " + path + " from the controllers (" + result.error() + ")");
    }
    return Objects.requireNonNullElse(result.get().data(), new byte[0]);
  }

  /**
   * Runs a ZooKeeper operation, and retries it for as long as it fails with a connection loss or a
   * session expiry.
   */
  private <T> ZkOperationResult<T> call(Consumer<Consumer<ZkOperationResult<T>>> operation)
      throws InterruptedException {
    while (true) {
      CompletableFuture<ZkOperationResult<T>> response = new CompletableFuture<>();
      operation.accept(response::complete);
      await(response);
      ZkOperationResult<T> result = response.join();
      if (result.error() != KeeperError.CONNECTION_LOSS
          && result.error() != KeeperError.SESSION_EXPIRED) {
        return result;
      }
    }
  }

  private void await(CompletableFuture<?> future) throws InterruptedException {
    CompletableFuture<Object> either = CompletableFuture.anyOf(future, rejected);
    while (!either.isDone()) {
      try {
        either.get(PROGRESS_INTERVAL_SECONDS, TimeUnit.SECONDS);
      } catch (TimeoutException e) {
        log.warn(
            "Waiting for a majority of the controllers. Check that they are running and reachable,"
                + " and that all nodes use the same security protocol for the controller listener"
                + " controllers={}",
            config.controllers());
      } catch (ExecutionException e) {
        throw new IllegalStateException("The awaited futures never fail", e);
      }
    }
    if (rejected.isDone()) {
      throw cannotJoin(rejected.join());
    }
  }

  private ConfigException cannotJoin(String reason) {
    return new ConfigException(
        "Node %d cannot join the controllers at %s: %s"
            .formatted(config.node().nodeId(), config.controllers(), reason));
  }

  @Override
  public void close() {
    zk.close();
  }

  private final class Events implements ZkSessionEventListener {
    @Override
    public void onConnected(ZkSessionCredentials session) {}

    @Override
    public void onDisconnected() {}

    @Override
    public void onExpired() {
      changed.complete(true);
    }

    @Override
    public void onAuthFailed() {}

    @Override
    public void onEvent(EventType type, String path) {
      changed.complete(true);
    }
  }
}
