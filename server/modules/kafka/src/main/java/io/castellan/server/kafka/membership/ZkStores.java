package io.castellan.server.kafka.membership;

import io.castellan.server.heap.StateBudget.Scope;
import io.castellan.server.kafka.controller.ControllerStateMachineRunner;
import io.castellan.server.kafka.group.LegacyZkOffsetStorage;
import io.castellan.server.kafka.partition.IsrChangeSubmitter;
import io.castellan.server.kafka.txn.core.ProducerIdBlockAllocator;
import io.castellan.server.kafka.zk.data.KafkaZnodeSchemaVersions;
import io.castellan.server.kafka.zk.store.KafkaAclStore;
import io.castellan.server.kafka.zk.store.KafkaClusterZnodeReader;
import io.castellan.server.kafka.zk.store.RetryingZkClient;
import io.castellan.server.kafka.zk.store.UnsupportedTopics;
import io.castellan.server.kafka.zk.store.ZkConsumerOffsetStore;
import io.castellan.server.kafka.zk.store.ZkDelegationTokenStore;
import io.castellan.server.kafka.zk.store.ZkEntityConfigAdmin;
import io.castellan.server.kafka.zk.store.ZkIsrUpdater;
import io.castellan.server.kafka.zk.store.ZkProducerIdAllocator;
import io.castellan.server.lane.Lane;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The cluster state that a broker reads from and writes to ZooKeeper directly, without the
 * controller: topics, configs, features, ACLs, delegation tokens, producer id blocks and the
 * offsets of old consumers. Public methods may be called from any thread; the stores run on the
 * controller lane.
 */
public final class ZkStores {
  private final RetryingZkClient znodes;
  private final Lane lane;
  private final Scope state;
  private final MetadataCache metadataCache;
  private final Supplier<@Nullable ControllerStateMachineRunner> activeController;
  private final KafkaAclStore aclStore;
  private final ZkDelegationTokenStore tokenStore;
  private final UnsupportedTopics unsupportedTopics;
  private volatile KafkaZnodeSchemaVersions format;

  /**
   * Creates the stores.
   *
   * @param format the configured znode format, which is used until the format that the cluster uses
   *     has been determined
   * @param activeController returns the controller if it runs in this broker, otherwise null
   */
  ZkStores(
      RetryingZkClient znodes,
      KafkaZnodeSchemaVersions format,
      Lane lane,
      Scope state,
      MetadataCache metadataCache,
      Supplier<@Nullable ControllerStateMachineRunner> activeController) {
    this.znodes = znodes;
    this.format = format;
    this.lane = lane;
    this.state = state;
    this.metadataCache = metadataCache;
    this.activeController = activeController;
    this.unsupportedTopics = new UnsupportedTopics(znodes, lane);
    this.aclStore = new KafkaAclStore(znodes, lane, state, lane.clock()::wallClockMs);
    this.tokenStore = new ZkDelegationTokenStore(znodes, lane, state, lane.clock()::wallClockMs);
  }

  /**
   * Returns whether topics have ids. Valid once {@link BrokerLifecycle#resolveIdentity} has
   * completed.
   */
  public boolean assignsTopicIds() {
    return format.topicIds();
  }

  /** Returns a writer for topics, partitions and their configs. */
  public ZkTopicAdmin topicAdmin() {
    return new ZkTopicAdmin(metadataCache, activeController, znodes, lane, state, format);
  }

  /** Returns a writer for the dynamic configs of entities such as topics, brokers and users. */
  public ZkEntityConfigAdmin entityAdmin() {
    return new ZkEntityConfigAdmin(znodes, lane, state);
  }

  /** Returns the topics that this broker refuses to serve. */
  public UnsupportedTopics unsupportedTopics() {
    return unsupportedTopics;
  }

  /** Returns a writer for the finalized features. */
  public FinalizedFeatureUpdater featureAdmin() {
    return new FinalizedFeatureUpdater(
        znodes, lane, format, metadataCache::publish, metadataCache::publishPending);
  }

  /**
   * Returns the store of Kafka ACLs. The store starts reading and watching their znodes when its
   * {@code loadAndWatch()} method is called.
   */
  public KafkaAclStore aclStore() {
    return aclStore;
  }

  /**
   * Returns the delegation token store. It does not read or watch the token znodes until {@code
   * loadAndWatch()} is called.
   */
  public ZkDelegationTokenStore tokenStore() {
    return tokenStore;
  }

  /**
   * Returns an allocator that reserves producer ID blocks in ZooKeeper on behalf of another broker.
   */
  public ProducerIdBlockAllocator producerIdBlocks(int otherBrokerId) {
    return new ZkProducerIdAllocator(znodes, lane, () -> otherBrokerId);
  }

  /** Returns the store for ZooKeeper-based offsets of Kafka 0.8 consumers. */
  public LegacyZkOffsetStorage offsets() {
    return new ZkConsumerOffsetStore(znodes, lane);
  }

  /**
   * Loads the user configs, which hold the SCRAM credentials, into the metadata cache. Clients may
   * authenticate before the broker has joined the cluster, and they do not retry if their user is
   * unknown. After joining, these configs are kept current.
   */
  public CompletableFuture<Void> loadUserConfigs() {
    CompletableFuture<Void> loaded = new CompletableFuture<>();
    lane.execute(
        () ->
            new KafkaClusterZnodeReader(znodes)
                .users(users -> metadataCache.publishNow(users, () -> loaded.complete(null))));
    return loaded;
  }

  /**
   * Notifies the controller that a log directory has failed (KIP-112) or that failed logs have
   * recovered. The controller then checks each replica.
   */
  public void reportLogDirEvent() {
    lane.execute(() -> BrokerZkRegistration.reportLogDirEvent(znodes, metadataCache.brokerId()));
  }

  ProducerIdBlockAllocator ownProducerIdBlocks() {
    return new ZkProducerIdAllocator(znodes, lane, metadataCache::brokerId);
  }

  /** Returns the ISR writer for inter-broker protocol versions that have no AlterPartition. */
  IsrChangeSubmitter isrChangeSubmitter() {
    return new ZkIsrUpdater(znodes, format, lane);
  }

  KafkaZnodeSchemaVersions format() {
    return format;
  }

  void setFormat(KafkaZnodeSchemaVersions clusterFormat) {
    format = clusterFormat;
  }

  /**
   * Reloads the ACLs and delegation tokens after the ZooKeeper session expired, because their
   * watches were lost with the session.
   */
  void onExpired() {
    aclStore.onExpired();
    tokenStore.onExpired();
  }

  /**
   * Passes a watch event to the ACL store and the delegation token store, and returns whether
   * either of them watches that path.
   */
  boolean onEvent(String path) {
    return aclStore.onEvent(path) || tokenStore.onEvent(path);
  }
}
