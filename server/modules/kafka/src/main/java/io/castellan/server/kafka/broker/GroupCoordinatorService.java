package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ConsumerGroupSettings;
import io.castellan.server.config.OffsetsSettings;
import io.castellan.server.config.Settings;
import io.castellan.server.kafka.common.GroupLag;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.coordinator.CoordinatorRuntime;
import io.castellan.server.kafka.coordinator.LocalCoordinatorLog;
import io.castellan.server.kafka.group.ConsumerOffsetsTopic;
import io.castellan.server.kafka.group.GroupCoordinatorShard;
import io.castellan.server.kafka.group.JoinMetadataLimiter;
import io.castellan.server.kafka.group.assignor.RangeAssignor;
import io.castellan.server.kafka.group.assignor.UniformAssignor;
import io.castellan.server.kafka.group.classic.ClassicGroupFactory;
import io.castellan.server.kafka.group.common.Group;
import io.castellan.server.kafka.group.common.GroupCoordinatorOptions;
import io.castellan.server.kafka.group.common.GroupKind;
import io.castellan.server.kafka.group.common.MemberHeartbeatConfig;
import io.castellan.server.kafka.group.common.ModernGroup;
import io.castellan.server.kafka.group.consumer.ConsumerGroup;
import io.castellan.server.kafka.group.consumer.ConsumerGroupBrokerConfig;
import io.castellan.server.kafka.group.consumer.ConsumerGroupConfigAndServices;
import io.castellan.server.kafka.group.share.ShareGroup;
import io.castellan.server.kafka.group.share.ShareGroupConfigAndServices;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.metrics.GroupCoordinatorCounters;
import io.castellan.server.kafka.metrics.GroupMetricsSnapshot;
import io.castellan.server.kafka.network.KafkaResourceLimits;
import io.castellan.server.kafka.share.partition.SharePartitionKey;
import io.castellan.server.kafka.share.runtime.ShareStateInitializer;
import io.castellan.server.kafka.share.runtime.ShareStatePersister;
import io.castellan.server.net.BlockingTaskThreadPools;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/** Creates and wires the group coordinator. */
final class GroupCoordinatorService {
  private final CoordinatorRuntime<GroupCoordinatorShard> runtime;
  private final CoordinatorRouter<GroupCoordinatorShard> shards;
  private final GroupCoordinatorCounters counts = new GroupCoordinatorCounters();

  /** The timing configs that a consumer group can override. */
  private record ConsumerGroupTimeouts(MemberHeartbeatConfig members, int assignmentIntervalMs) {
    private static final String INTERVAL = "consumer.assignment.interval.ms";

    static ConsumerGroupTimeouts read(Settings group, Settings brokerConfig) {
      return new ConsumerGroupTimeouts(
          new MemberHeartbeatConfig(
              group.getInt("consumer.session.timeout.ms"),
              group.getInt("consumer.heartbeat.interval.ms")),
          group.isSet(INTERVAL) || brokerConfig.isSet("group." + INTERVAL)
              ? group.getInt(INTERVAL)
              : ConsumerGroupBrokerConfig.INTERVAL_BY_GROUP_SIZE);
    }
  }

  /**
   * Creates the group coordinator.
   *
   * @param brokerConfig returns the broker's current config
   * @param newGroupCheck returns NONE if a consumer, share or streams group may be created, and
   *     otherwise the error to send to the joining member
   */
  GroupCoordinatorService(
      BrokerConfig config,
      Supplier<Settings> brokerConfig,
      CoordinatorRuntimeManager host,
      ShareStatePersister shareStates,
      ShareGroupConfigProvider shareConfigs,
      Supplier<ErrorCode> newGroupCheck) {
    Supplier<ClusterImage> cluster = host.metadataCache()::image;
    OffsetsSettings offsets = config.offsets();
    io.castellan.server.config.GroupSettings limits = config.groups();
    GroupCoordinatorOptions settings =
        new GroupCoordinatorOptions(
            limits.minSessionTimeoutMs(),
            limits.maxSessionTimeoutMs(),
            limits.initialRebalanceDelayMs(),
            limits.maxSize(),
            offsets.metadataMaxBytes(),
            offsets.retentionMs(),
            config.kraft() != null);

    ClassicGroupFactory classicGroups =
        new ClassicGroupFactory(settings, () -> UUID.randomUUID().toString());
    Map<GroupKind, ModernGroup.Factory> groupFactories = new EnumMap<>(GroupKind.class);
    GroupConfigCache<ConsumerGroupTimeouts> groupConfigs =
        new GroupConfigCache<>(
            brokerConfig, cluster, group -> ConsumerGroupTimeouts.read(group, brokerConfig.get()));
    ConsumerGroupConfigAndServices context =
        new ConsumerGroupConfigAndServices(
            consumerGroupOptions(config.consumerGroups(), groupConfigs),
            groupId -> groupConfigs.get(groupId).members,
            cluster,
            new RegexSubscriptionResolver(
                BlockingTaskThreadPools.cpu(), cluster, this::onRegexesResolved, System::nanoTime),
            classicGroups);
    groupFactories.put(
        GroupKind.CONSUMER,
        (groupId, shardHandle) -> new ConsumerGroup(groupId, context, shardHandle));
    ShareGroupConfigAndServices shareContext =
        new ShareGroupConfigAndServices(
            config.shareGroups().maxSize(),
            shareConfigs::memberTimeouts,
            shareConfigs::assignmentIntervalMs,
            cluster,
            new ShareStateInitializer(
                shareStates,
                (groupId, result) ->
                    runOnShareGroup(
                        groupId,
                        (group, nowMs, out) -> group.onStateInitialized(result, nowMs, out)),
                (groupId, partitions) ->
                    runOnShareGroup(
                        groupId,
                        (group, nowMs, out) -> group.onStateDeleted(partitions, nowMs, out))));
    groupFactories.put(
        GroupKind.SHARE,
        (groupId, shardHandle) -> new ShareGroup(groupId, shareContext, shardHandle));
    StreamsGroupFactory streamsGroups =
        new StreamsGroupFactory(config.streamsGroups(), brokerConfig, cluster);
    groupFactories.put(GroupKind.STREAMS, streamsGroups.factory());
    JoinMetadataLimiter metadataLimiter =
        new JoinMetadataLimiter(
            KafkaResourceLimits.get().maxHeldBytes(), new AtomicLong()::addAndGet);
    this.runtime =
        host.createRuntime(
            ConsumerOffsetsTopic.NAME,
            () ->
                new GroupCoordinatorShard(
                    classicGroups,
                    offsets.retentionCheckMs(),
                    groupFactories,
                    counts,
                    newGroupCheck,
                    metadataLimiter,
                    host.state(),
                    host.loadGuard()),
            new LocalCoordinatorLog(
                ConsumerOffsetsTopic.NAME,
                host.partitions(),
                (short) offsets.requiredAcks(),
                offsets.commitTimeoutMs(),
                offsets.loadBufferBytes()),
            Objects.requireNonNull(Compression.ofId(offsets.compressionCodec())));

    this.shards =
        new CoordinatorRouter<>(runtime, () -> host.partitionCount(ConsumerOffsetsTopic.NAME));
  }

  private static ConsumerGroupBrokerConfig consumerGroupOptions(
      ConsumerGroupSettings config, GroupConfigCache<ConsumerGroupTimeouts> groupConfigs) {
    return new ConsumerGroupBrokerConfig(
        config.maxSize(),
        groupId -> groupConfigs.get(groupId).assignmentIntervalMs,
        config.regexRefreshMs(),
        config.assignors().stream()
            .map(name -> name.equals("range") ? new RangeAssignor() : new UniformAssignor())
            .toList(),
        ConsumerGroupBrokerConfig.MigrationPolicy.valueOf(
            config.migrationPolicy().toUpperCase(Locale.ROOT)));
  }

  private void runOnShareGroup(String groupId, CoordinatorRuntime.Task<ShareGroup> task) {
    shards.resume(
        groupId,
        (shard, nowMs, out) ->
            shard.withGroup(
                groupId,
                GroupKind.SHARE,
                ShareGroup.class,
                false,
                group -> task.run(group, nowMs, out),
                error -> {},
                nowMs,
                out));
  }

  private void onRegexesResolved(String groupId, Map<String, List<String>> topics) {
    shards.resume(
        groupId,
        (shard, nowMs, out) ->
            shard.withGroup(
                groupId,
                GroupKind.CONSUMER,
                ConsumerGroup.class,
                false,
                group -> group.onRegexesResolved(topics, nowMs, out),
                error -> {},
                nowMs,
                out));
  }

  /**
   * Commits or discards a transaction's pending offsets after its marker was written to an offsets
   * partition.
   */
  void onMarker(String topic, int partition, long producerId, long offset, boolean committed) {
    if (topic.equals(ConsumerOffsetsTopic.NAME)) {
      runtime.onMarker(partition, producerId, offset, committed);
    }
  }

  /** Deletes the committed offsets of topics that were deleted or re-created. */
  @SuppressWarnings("ReferenceEquality") // An image shares what has not changed.
  void onImage(ClusterImage before, ClusterImage after) {
    if (before.topics() == after.topics()) {
      return;
    }
    List<TopicPartition> deletedPartitions = new ArrayList<>();
    Set<Uuid> deletedTopicIds = new HashSet<>();
    before.forEachTopicChangedIn(
        after,
        topic -> {
          String name = topic.name();
          TopicImage current = after.topic(name);
          // A topic whose ID changes from zero to a real ID was not re-created: it comes from
          // an older cluster and has just been assigned its first ID.
          if (current == null || !(topic.id().isZero() || topic.id().equals(current.id()))) {
            deletedTopicIds.add(topic.id());
            topic
                .partitions()
                .forEach(partition ->
                    deletedPartitions.add(new TopicPartition(name, partition.partition())));
          }
        });
    if (!deletedPartitions.isEmpty()) {
      shards.forEach(
          (shard, nowMs, out) -> {
            shard.onPartitionsDeleted(deletedPartitions, out);
            shard.onTopicsDeleted(deletedTopicIds, nowMs, out);
          },
          error -> {});
    }
  }

  /** Receives a snapshot of all groups that this broker coordinates. */
  interface SnapshotCallback {
    /**
     * Receives the snapshot of the groups. It is called on a coordinator lane, so it must return
     * quickly.
     *
     * @param states the number of groups of each type in each state
     * @param offsets the positions of the groups, without the ranges of the logs
     * @param shareKeys the partitions that share groups consume; their progress is in the share
     *     coordinator
     */
    void accept(
        Map<GroupMetricsSnapshot.Category, Integer> states,
        List<GroupLag> offsets,
        List<SharePartitionKey> shareKeys);
  }

  /** Takes a snapshot of all groups that this broker coordinates. */
  void collect(ClusterImage image, SnapshotCallback callback) {
    // The coordinator shards fill these collections one after another, each on its own lane, so
    // there is no concurrent access.
    List<GroupLag> offsets = new ArrayList<>();
    List<SharePartitionKey> shareKeys = new ArrayList<>();
    Map<GroupMetricsSnapshot.Category, Integer> states = new HashMap<>();
    shards.forEach(
        (shard, nowMs, out) -> {
          for (Group group : shard.groups()) {
            states.merge(
                new GroupMetricsSnapshot.Category(group.kind(), group.stateAsString()),
                1,
                Integer::sum);
            if (group instanceof ShareGroup shareGroup) {
              shareGroup
                  .initializedPartitions()
                  .forEach((topic, partitions) ->
                      partitions.forEach(partitionIndex ->
                          shareKeys.add(new SharePartitionKey(group.id(), topic, partitionIndex))));
            }
            GroupLagCollector.addPositions(group, shard.offsets(group.id()), image, offsets);
          }
        },
        error -> callback.accept(states, offsets, shareKeys));
  }

  /** Returns the group coordinator's activity counters. */
  GroupCoordinatorCounters counts() {
    return counts;
  }

  /** Returns the router that finds the coordinator shard for a group ID. */
  CoordinatorRouter<GroupCoordinatorShard> shards() {
    return shards;
  }

  CoordinatorRuntime<GroupCoordinatorShard> runtime() {
    return runtime;
  }
}
