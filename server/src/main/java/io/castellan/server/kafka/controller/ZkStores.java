package io.castellan.server.kafka.controller;

import io.castellan.server.kafka.group.ZooKeeperOffsets;
import io.castellan.server.kafka.partition.IsrRequests;
import io.castellan.server.kafka.txn.ProducerIdBlocks;
import io.castellan.server.kafka.znodes.ZnodeFormat;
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
  private final Znodes znodes;
  private final Lane lane;
  private final MetadataCache metadataCache;
  private final Supplier<@Nullable ControllerDriver> activeController;
  private final AclStore accessRules;
  private final TokenStore tokens;
  private volatile ZnodeFormat format;

  /**
   * Creates the stores.
   *
   * @param format the configured znode format, which applies until the cluster's is known
   * @param activeController returns the controller if it runs in this broker, otherwise null
   */
  ZkStores(
      Znodes znodes,
      ZnodeFormat format,
      Lane lane,
      MetadataCache metadataCache,
      Supplier<@Nullable ControllerDriver> activeController) {
    this.znodes = znodes;
    this.format = format;
    this.lane = lane;
    this.metadataCache = metadataCache;
    this.activeController = activeController;
    this.accessRules = new AclStore(znodes, lane, lane.clock()::wallClockMs);
    this.tokens = new TokenStore(znodes, lane, lane.clock()::wallClockMs);
  }

  /** Returns whether topics have ids. Valid once {@link ClusterMember#identify} has completed. */
  public boolean givesTopicIds() {
    return format.topicIds();
  }

  /** Returns a writer for topics, partitions and their configs. */
  public TopicAdmin topicAdmin() {
    return new TopicAdmin(metadataCache, activeController, znodes, lane, format);
  }

  /** Returns a writer for entity configs. */
  public EntityAdmin entityAdmin() {
    return new EntityAdmin(znodes, lane);
  }

  /** Returns a writer for the finalized features. */
  public FeatureAdmin featureAdmin() {
    return new FeatureAdmin(
        znodes, lane, format, metadataCache::publish, metadataCache::publishPending);
  }

  /** Returns the ACL store, which loads and tracks ACLs only on request. */
  public AclStore accessRules() {
    return accessRules;
  }

  /** Returns the delegation token store, which loads and tracks tokens only on request. */
  public TokenStore tokens() {
    return tokens;
  }

  /** Returns a source of producer ID blocks on behalf of another broker. */
  public ProducerIdBlocks producerIdBlocks(int otherBrokerId) {
    return new ZnodeProducerIds(znodes, lane, () -> otherBrokerId);
  }

  /** Returns the store for ZooKeeper-based offsets of Kafka 0.8 consumers. */
  public ZooKeeperOffsets offsets() {
    return new ZnodeOffsets(znodes, lane);
  }

  /**
   * Loads the user configs into the image. Clients may authenticate before the broker has joined,
   * and they do not retry if their user is unknown. After joining, these configs are kept current.
   */
  public CompletableFuture<Void> readUsers() {
    CompletableFuture<Void> known = new CompletableFuture<>();
    lane.execute(
        () ->
            new ClusterReader(znodes)
                .users(users -> metadataCache.show(users, () -> known.complete(null))));
    return known;
  }

  /**
   * Notifies the controller that a log directory has failed (KIP-112) or that failed logs have
   * recovered. The controller then checks each replica.
   */
  public void reportLogDirectory() {
    lane.execute(() -> Registration.reportDirectory(znodes, metadataCache.brokerId()));
  }

  ProducerIdBlocks ownProducerIdBlocks() {
    return new ZnodeProducerIds(znodes, lane, metadataCache::brokerId);
  }

  /** Returns the ISR writer for inter-broker protocol versions that have no AlterPartition. */
  IsrRequests isrRequests() {
    return new ZnodeIsrRequests(znodes, format, lane);
  }

  ZnodeFormat format() {
    return format;
  }

  void onFormat(ZnodeFormat clusterFormat) {
    format = clusterFormat;
  }

  /** Reloads the watched stores, whose watches were lost with the session. */
  void onExpired() {
    accessRules.onExpired();
    tokens.onExpired();
  }

  /** Passes a watch event to the stores, and returns whether one of them watches that path. */
  boolean onEvent(String path) {
    return accessRules.onEvent(path) || tokens.onEvent(path);
  }
}
