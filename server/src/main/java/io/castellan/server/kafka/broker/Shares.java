package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.record.Compression;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ShareStateSettings;
import io.castellan.server.kafka.admin.AutoCreation;
import io.castellan.server.kafka.admin.InternalTopics;
import io.castellan.server.kafka.admin.NewTopic;
import io.castellan.server.kafka.controller.MetadataCache;
import io.castellan.server.kafka.controller.ZkStores;
import io.castellan.server.kafka.interbroker.BrokerLink;
import io.castellan.server.kafka.interbroker.LinkSettings;
import io.castellan.server.kafka.interbroker.PerBroker;
import io.castellan.server.kafka.partition.Append;
import io.castellan.server.kafka.partition.PartitionTable;
import io.castellan.server.kafka.shard.KeyedShards;
import io.castellan.server.kafka.shard.PartitionShardLog;
import io.castellan.server.kafka.shard.ShardLog;
import io.castellan.server.kafka.shard.ShardRuntime;
import io.castellan.server.kafka.share.state.ShareStateShard;
import io.castellan.server.kafka.share.state.ShareStateTopic;
import io.castellan.server.kafka.sharehost.DeadLetterTopics;
import io.castellan.server.kafka.sharehost.LogEnds;
import io.castellan.server.kafka.sharehost.RemoteState;
import io.castellan.server.kafka.sharehost.ShareLeaders;
import io.castellan.server.kafka.sharehost.StateCoordinators;
import io.castellan.server.kafka.sharehost.StatePruning;
import io.castellan.server.kafka.sharehost.StateStore;
import io.castellan.server.lane.LaneGroup;
import io.castellan.server.net.SlowTasks;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Creates and wires the share partition manager and the share coordinator. Share group membership
 * is handled by the group coordinator.
 */
final class Shares implements AutoCloseable {
  private static final int CONNECT_TIMEOUT_MS = 10_000;
  private static final int MAX_ANSWER_BYTES = 16 * 1024 * 1024;
  private static final int CREATION_PAUSE_MS = 5_000;

  private final ShardRuntime<ShareStateShard> runtime;
  private final KeyedShards<ShareStateShard> shards;
  private final PerBroker<RemoteState> peers;
  private final PerBroker<BrokerLink> links;
  private final StateStore store;
  private final ShareLeaders leaders;
  private final LogEnds logEnds;

  /**
   * Creates the share coordinator and the share partition manager.
   *
   * @param ownLanes the lanes of the share partitions, not yet started; closed with this object
   */
  Shares(
      BrokerConfig config,
      CoordinatorHost host,
      ShareGroupRules rules,
      LaneGroup ownLanes,
      ZkStores zkStores,
      InterBrokerTransport interBroker) {
    MetadataCache metadataCache = host.metadataCache();
    PartitionTable partitions = host.partitions();
    ShareStateSettings state = config.shareState();
    ShardLog log =
        new PartitionShardLog(
            ShareStateTopic.NAME,
            partitions,
            Append.ACKS_ALL,
            state.writeTimeoutMs(),
            state.loadBufferBytes());
    this.runtime =
        host.createRuntime(
            ShareStateTopic.NAME,
            () -> new ShareStateShard(state.updatesPerSnapshot()),
            log,
            null,
            Objects.requireNonNull(Compression.ofId(state.compressionCodec())));
    this.shards = new KeyedShards<>(runtime, () -> host.partitionCount(ShareStateTopic.NAME));
    LinkSettings link =
        new LinkSettings(
            "share-groups", CONNECT_TIMEOUT_MS, 2 * state.writeTimeoutMs(), MAX_ANSWER_BYTES);

    this.peers = interBroker.perBroker(link, (peer, loop) -> new RemoteState(peer));
    this.links = interBroker.perBroker(link);
    AutoCreation creation = new AutoCreation(metadataCache, zkStores, config);
    this.store =
        new StateCoordinators(
            shards,
            metadataCache::image,
            metadataCache::brokerId,
            peers,
            () -> creation.create(ShareStateTopic.NAME));
    InternalTopics topics =
        new InternalTopics(metadataCache, zkStores, config, host.maintenanceLane().clock());
    DeadLetterTopics deadLetters =
        new DeadLetterTopics(
            rules::deadLetters,
            rules::deadLetterTopics,
            metadataCache::image,
            partitions,
            links,
            new DeadLetterTopics.Topics() {
              @Override
              public void create(String name) {
                topics.create(List.of(deadLetterTopic(name)), CREATION_PAUSE_MS);
              }

              @Override
              public void learnSettings(String name, Runnable then) {
                zkStores.topicAdmin().learnConfigs(List.of(name), then);
              }
            },
            host.anyLane(),
            SlowTasks.executor());
    this.logEnds = new LogEnds(partitions, metadataCache::image, links);
    this.leaders = new ShareLeaders(ownLanes, store, deadLetters, rules::records);
    new StatePruning(runtime, partitions, host.maintenanceLane(), state.pruneIntervalMs()).start();
  }

  private static NewTopic.Wish deadLetterTopic(String name) {
    return new NewTopic.Wish(
        name,
        NewTopic.DEFAULT,
        NewTopic.DEFAULT,
        Map.of(),
        new HashMap<>(
            Map.of(
                "errors.deadletterqueue.group.enable",
                "true",
                "message.timestamp.type",
                "CreateTime")));
  }

  KeyedShards<ShareStateShard> shards() {
    return shards;
  }

  ShareLeaders sharePartitions() {
    return leaders;
  }

  LogEnds logEnds() {
    return logEnds;
  }

  /** Returns access to share group state, on this broker or another. */
  StateStore store() {
    return store;
  }

  /** See {@link PerBroker#retain}. */
  void retain(Set<Integer> liveBrokers) {
    peers.retain(liveBrokers);
    links.retain(liveBrokers);
  }

  ShardRuntime<ShareStateShard> runtime() {
    return runtime;
  }

  @Override
  public void close() {
    leaders.close();
    peers.close();
    links.close();
  }
}
