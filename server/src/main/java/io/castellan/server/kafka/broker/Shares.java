package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.record.Compression;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ShareStateSettings;
import io.castellan.server.kafka.ApiTable;
import io.castellan.server.kafka.admin.AutoCreation;
import io.castellan.server.kafka.admin.InternalTopics;
import io.castellan.server.kafka.admin.NewTopic;
import io.castellan.server.kafka.controller.ClusterMember;
import io.castellan.server.kafka.group.GroupShard;
import io.castellan.server.kafka.handler.AlterShareGroupOffsetsHandler;
import io.castellan.server.kafka.handler.DeleteShareGroupOffsetsHandler;
import io.castellan.server.kafka.handler.DeleteShareGroupStateHandler;
import io.castellan.server.kafka.handler.DescribeShareGroupOffsetsHandler;
import io.castellan.server.kafka.handler.InitializeShareGroupStateHandler;
import io.castellan.server.kafka.handler.ReadShareGroupStateHandler;
import io.castellan.server.kafka.handler.ReadShareGroupStateSummaryHandler;
import io.castellan.server.kafka.handler.ShareAcknowledgeHandler;
import io.castellan.server.kafka.handler.ShareFetchHandler;
import io.castellan.server.kafka.handler.ShareGroupDescribeHandler;
import io.castellan.server.kafka.handler.ShareGroupHeartbeatHandler;
import io.castellan.server.kafka.handler.Traffic;
import io.castellan.server.kafka.handler.WriteShareGroupStateHandler;
import io.castellan.server.kafka.interbroker.BrokerLink;
import io.castellan.server.kafka.interbroker.LinkSettings;
import io.castellan.server.kafka.interbroker.PerBroker;
import io.castellan.server.kafka.partition.Append;
import io.castellan.server.kafka.partition.PartitionTable;
import io.castellan.server.kafka.shard.KeyedShards;
import io.castellan.server.kafka.shard.PartitionShardLog;
import io.castellan.server.kafka.shard.ShardCheckpoints;
import io.castellan.server.kafka.shard.ShardLog;
import io.castellan.server.kafka.shard.ShardRuntime;
import io.castellan.server.kafka.share.state.ShareStateShard;
import io.castellan.server.kafka.share.state.ShareStateTopic;
import io.castellan.server.kafka.sharehost.DeadLetterTopics;
import io.castellan.server.kafka.sharehost.LogEnds;
import io.castellan.server.kafka.sharehost.RemoteState;
import io.castellan.server.kafka.sharehost.ShareLeaders;
import io.castellan.server.kafka.sharehost.ShareSessions;
import io.castellan.server.kafka.sharehost.StateCoordinators;
import io.castellan.server.kafka.sharehost.StatePruning;
import io.castellan.server.kafka.sharehost.StateStore;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.LaneGroup;
import io.castellan.server.net.SlowTasks;
import io.castellan.server.net.Transport;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;

/**
 * Creates and wires the share partition manager and the share coordinator. Share group membership
 * is handled by the group coordinator.
 */
final class Shares implements AutoCloseable {
  private static final int CONNECT_TIMEOUT_MS = 10_000;
  private static final int MAX_ANSWER_BYTES = 16 * 1024 * 1024;
  private static final int CREATION_PAUSE_MS = 5_000;

  private final BrokerConfig config;
  private final ClusterMember member;
  private final PartitionTable partitions;
  private final ShardRuntime<ShareStateShard> runtime;
  private final KeyedShards<ShareStateShard> shards;
  private final PerBroker<RemoteState> peers;
  private final PerBroker<BrokerLink> links;
  private final StateStore store;
  private final ShareLeaders leaders;

  /**
   * Creates the share group components.
   *
   * @param lanes the lanes that run the shards
   * @param loader loads coordinator partitions while clients wait
   * @param upkeep schedules the pruning of the state topic
   * @param rules provides each group's config
   * @param ownLanes the lanes for share partitions, not yet started; closed with this object
   */
  Shares(
      BrokerConfig config,
      LaneGroup lanes,
      Executor loader,
      Lane upkeep,
      ShareGroupRules rules,
      LaneGroup ownLanes,
      ClusterMember member,
      PartitionTable partitions,
      Transport transport,
      Codecs codecs) {
    this.config = config;
    this.member = member;
    this.partitions = partitions;
    ShareStateSettings state = config.shareState();
    ShardLog log =
        new PartitionShardLog(
            ShareStateTopic.NAME,
            partitions,
            Append.ACKS_ALL,
            state.writeTimeoutMs(),
            state.loadBufferBytes());
    this.runtime =
        new ShardRuntime<>(
            ShareStateTopic.NAME,
            lanes,
            loader,
            () -> new ShareStateShard(state.updatesPerSnapshot()),
            log,
            ShardCheckpoints.none(ShareStateTopic.NAME, log),
            Objects.requireNonNull(Compression.ofId(state.compressionCodec())));
    this.shards =
        new KeyedShards<>(
            runtime, () -> Groups.partitionCount(member.image(), ShareStateTopic.NAME));
    LinkSettings link =
        new LinkSettings(
            "share-groups", CONNECT_TIMEOUT_MS, 2 * state.writeTimeoutMs(), MAX_ANSWER_BYTES);
    String listener = config.listeners().interBroker();
    this.peers =
        new PerBroker<>(transport, codecs, link, listener, (peer, loop) -> new RemoteState(peer));
    this.links = new PerBroker<>(transport, codecs, link, listener, (peer, loop) -> peer);
    AutoCreation creation = new AutoCreation(member, config);
    this.store =
        new StateCoordinators(
            shards,
            member::image,
            member::brokerId,
            peers,
            () -> creation.create(ShareStateTopic.NAME));
    InternalTopics topics = new InternalTopics(member, config, upkeep.clock());
    DeadLetterTopics deadLetters =
        new DeadLetterTopics(
            rules::deadLetters,
            rules::deadLetterTopics,
            member::image,
            partitions,
            links,
            new DeadLetterTopics.Topics() {
              @Override
              public void create(String name) {
                topics.create(List.of(deadLetterTopic(name)), CREATION_PAUSE_MS);
              }

              @Override
              public void learnSettings(String name, Runnable then) {
                member.topicAdmin().learnConfigs(List.of(name), then);
              }
            },
            lanes.of(0),
            SlowTasks.executor());
    this.leaders = new ShareLeaders(ownLanes, store, deadLetters, rules::records);
    new StatePruning(runtime, partitions, upkeep, state.pruneIntervalMs()).start();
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

  /**
   * Registers the share state handlers and, if share groups are enabled, the client-facing
   * handlers.
   *
   * @param groups the group coordinator shards, which hold the members
   */
  void serve(ApiTable table, KeyedShards<GroupShard> groups, Traffic traffic) {
    if (config.shareGroups().served()) {
      serveMembers(table, groups, traffic);
    }
    table.serve(new InitializeShareGroupStateHandler(shards));
    table.serve(new ReadShareGroupStateHandler(shards));
    table.serve(new WriteShareGroupStateHandler(shards));
    table.serve(new DeleteShareGroupStateHandler(shards));
    table.serve(new ReadShareGroupStateSummaryHandler(shards));
  }

  private void serveMembers(ApiTable table, KeyedShards<GroupShard> groups, Traffic traffic) {
    ImageLookup cluster = new ImageLookup(member::image);
    ShareSessions sessions = new ShareSessions(config.shareGroups().maxSessions());
    table.serve(
        new ShareFetchHandler(
            partitions, cluster, leaders, sessions, config.fetch().maxBytes(), traffic));
    table.serve(new ShareAcknowledgeHandler(partitions, cluster, leaders, sessions));
    LogEnds ends = new LogEnds(partitions, member::image, links);
    table.serve(new ShareGroupHeartbeatHandler(groups));
    table.serve(new ShareGroupDescribeHandler(groups, member::image));
    table.serve(new DescribeShareGroupOffsetsHandler(groups, member::image, store, ends));
    table.serve(new AlterShareGroupOffsetsHandler(groups, member::image, store));
    table.serve(new DeleteShareGroupOffsetsHandler(groups, member::image, store));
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
