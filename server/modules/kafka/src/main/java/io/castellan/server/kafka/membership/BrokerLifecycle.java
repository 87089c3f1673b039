package io.castellan.server.kafka.membership;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.health.StopVerdict;
import io.castellan.server.kafka.common.BrokerClusterJoinException;
import io.castellan.server.kafka.common.LocalFault;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.interbroker.InterBrokerClientFactory;
import io.castellan.server.kafka.metadata.BrokerEndpoint;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.network.KafkaApiHandlerRegistry;
import io.castellan.server.kafka.partition.HostedPartitionRegistry;
import io.castellan.server.kafka.partition.LogDirectories;
import io.castellan.server.kafka.partition.PartitionReplicationStats;
import io.castellan.server.kafka.partition.ReplicaManager;
import io.castellan.server.kafka.partition.ReplicaStateChangeApplier;
import io.castellan.server.kafka.store.AclStore;
import io.castellan.server.kafka.store.MetadataStore;
import io.castellan.server.metrics.MetricRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The broker's life cycle in its cluster, and its only way to the metadata store. Thread-safe.
 *
 * <p>Call {@link #checkClusterSupported}, {@link #resolveIdentity}, {@link #serveControlPlane},
 * {@link #join}, {@link #awaitMetadata} and {@link #close} in this order. Their futures fail with
 * {@link BrokerClusterJoinException} if the store cannot be reached in time or rejects the broker.
 * Request handlers do not use this interface, but the {@link MetadataCache}, {@link MetadataStore}
 * and {@link ControllerClient} that it provides.
 */
public interface BrokerLifecycle extends AutoCloseable {
  /** Chooses the metadata store of a broker. */
  interface Connector {
    /**
     * Starts connecting to the store.
     *
     * @param clientFactory creates clients for the controller and for other brokers
     * @param directory an online log directory, for files that the next run needs
     * @param resources owns the lanes and event loops that the result needs; the caller adds the
     *     result itself
     */
    BrokerLifecycle connect(
        BrokerConfig config,
        InterBrokerClientFactory clientFactory,
        Path directory,
        BrokerResources resources)
        throws IOException;
  }

  MetadataCache metadataCache();

  MetadataStore store();

  ControllerClient controllerClient();

  /** Gives the life cycle the log directories, before anything else is called. */
  default void onDirectoriesOpened(LogDirectories directories) {}

  /** Gives the life cycle the recovered logs, before {@link #serveControlPlane}. */
  default void onLogsLoaded(ReplicaManager logs) {}

  /** Returns whether the active controller runs in this process. */
  default boolean isController() {
    return metadataCache().isController();
  }

  /** Checks that this release can join the cluster, without writing anything. */
  CompletableFuture<Void> checkClusterSupported();

  /**
   * Resolves the cluster ID and broker ID.
   *
   * @param storedBrokerId the broker ID in meta.properties
   */
  CompletableFuture<ClusterAndBrokerId> resolveIdentity(OptionalInt storedBrokerId);

  /**
   * Compares the log directories with what the store knows of this broker's last run, before the
   * logs are loaded. Blocks.
   *
   * @throws BrokerClusterJoinException if going on would lose records; see {@link StartGuard}
   */
  void checkDirectories() throws Exception;

  /** Records this run for the next {@link #checkDirectories}, after {@link #join}. Blocks. */
  void recordStart() throws Exception;

  /** Like {@link #recordStart}, in a clean shutdown, after the logs are closed. */
  void recordStop() throws Exception;

  /**
   * Loads the ACLs for the authorizer.
   *
   * @param resources owns any connection that the ACLs need for themselves
   * @return a future for the store, which then tracks ACL changes
   */
  CompletableFuture<? extends AclStore> loadAcls(BrokerResources resources);

  /**
   * Loads the user configs, which hold the SCRAM credentials, into the metadata cache. Clients may
   * authenticate before the broker has joined the cluster, and they do not retry if their user is
   * unknown. After joining, these configs are kept current.
   */
  CompletableFuture<Void> loadUserConfigs();

  /**
   * Registers the handlers of the requests between controller and brokers that arrive on this
   * broker's listeners.
   *
   * @param replicas this broker's replicas
   * @param partitions the partitions that this broker currently hosts
   */
  void serveControlPlane(
      KafkaApiHandlerRegistry registry,
      ReplicaStateChangeApplier replicas,
      HostedPartitionRegistry partitions);

  /**
   * Registers the broker, and stays in the cluster until {@link #close}.
   *
   * @param replicas this broker's replicas
   * @param endpoints supplies the advertised endpoints. It is called on the controller lane at each
   *     registration and after {@link #updateRegistration}.
   * @param possibleDataLoss reports whether the logs may have lost records since the last run. It
   *     is called whenever {@code endpoints} is.
   * @return a future that completes when a controller is known. If this broker is the controller,
   *     the future also waits until the local replicas have applied their leader and ISR state. It
   *     fails if the broker ID is in use.
   */
  CompletableFuture<Void> join(
      ReplicaStateChangeApplier replicas,
      Supplier<List<BrokerEndpoint>> endpoints,
      BooleanSupplier possibleDataLoss);

  /**
   * Returns a future that completes when the broker has its leader and follower roles and the
   * cluster metadata, and so can serve clients. Its listeners must be accepting connections.
   */
  CompletableFuture<?> awaitMetadata();

  /** Reads the first producer id that has not been handed out, or -1 if that fails. */
  CompletableFuture<Long> nextProducerId();

  /** Rewrites the broker's registration after its content has changed. */
  void updateRegistration();

  /**
   * Notifies the controller that a log directory has failed (KIP-112) or that failed logs have
   * recovered. The controller then checks each replica.
   */
  void reportLogDirEvent();

  /** Tells the life cycle that {@link LogDirectories#cordoned} has changed. */
  default void onCordonChanged() {}

  /**
   * Has the controller take these replicas out of their ISRs, by reporting them as offline until
   * that is done. The last member of an ISR is never reported. Each call replaces the last.
   */
  void withdraw(Set<TopicPartition> replicas);

  /** Has the controller treat this broker as down, or ends that. */
  void setFenced(boolean fenced);

  /** Returns whether the broker is connected to the store. */
  boolean isConnected();

  /** Returns what on this node keeps the broker from following the metadata, or null. */
  default @Nullable LocalFault metadataFault() {
    return null;
  }

  /** Finds out whether the store keeps its quorum without a controller that this broker runs. */
  default CompletableFuture<StopVerdict> canStop() {
    return CompletableFuture.completedFuture(StopVerdict.SAFE);
  }

  /**
   * Returns a future for whether the cluster image has caught up with what the store holds now.
   * ZooKeeper's controller pushes the image, so there a session is all that can be checked.
   */
  default CompletableFuture<Boolean> confirmImage() {
    return CompletableFuture.completedFuture(isConnected());
  }

  /**
   * Returns an image with the controller, and the states of this broker's partitions, as the store
   * holds them after this call. It is empty if they cannot be found out.
   */
  default CompletableFuture<Optional<ClusterImage>> currentImage() {
    return confirmImage()
        .thenApply(
            isCurrent -> isCurrent ? Optional.of(metadataCache().image()) : Optional.empty());
  }

  /** Returns the KRaft voters, or null if the controller is one of the brokers. */
  default @Nullable QuorumVoters voters() {
    return null;
  }

  /**
   * Returns whether this node has read the controller's record that deleted a topic. ZooKeeper
   * keeps none, but tells each replica.
   */
  default boolean wasDeleted(Uuid topicId) {
    return false;
  }

  /** Returns the replication statistics, some of which the controller updates. */
  PartitionReplicationStats replicationStats();

  /** Declares the metrics of the connection to the store and of the controller's event queue. */
  void declareMetrics(MetricRegistry registry);

  /** Counts a part of the cluster's metadata that the broker could not apply, and runs without. */
  default void onApplyError() {}

  /**
   * Moves partition leadership and the controller role to other brokers before shutdown.
   *
   * @return a future that completes on success or after {@code controlled.shutdown.max.retries}
   *     attempts
   */
  CompletableFuture<Void> controlledShutdown();

  /** Makes {@link #close} leave the broker registered until its session expires. */
  void abandonSessionOnClose();

  /** Ends the broker's session, which removes its registration. */
  @Override
  void close();
}
