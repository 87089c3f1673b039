package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.ConsumerGroupSettings;
import io.castellan.server.config.OffsetsSettings;
import io.castellan.server.config.Settings;
import io.castellan.server.kafka.GroupLag;
import io.castellan.server.kafka.RequestLimits;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.cluster.TopicImage;
import io.castellan.server.kafka.group.GroupShard;
import io.castellan.server.kafka.group.MemberMetadataBudget;
import io.castellan.server.kafka.group.OffsetsTopic;
import io.castellan.server.kafka.group.assignor.RangeAssignor;
import io.castellan.server.kafka.group.assignor.UniformAssignor;
import io.castellan.server.kafka.group.base.Group;
import io.castellan.server.kafka.group.base.GroupKind;
import io.castellan.server.kafka.group.base.GroupSettings;
import io.castellan.server.kafka.group.base.MemberTimes;
import io.castellan.server.kafka.group.base.ModernGroup;
import io.castellan.server.kafka.group.classic.ClassicGroups;
import io.castellan.server.kafka.group.consumer.ConsumerGroup;
import io.castellan.server.kafka.group.consumer.ConsumerRules;
import io.castellan.server.kafka.group.consumer.Surroundings;
import io.castellan.server.kafka.group.share.ShareGroup;
import io.castellan.server.kafka.group.share.ShareRules;
import io.castellan.server.kafka.metrics.GroupCounts;
import io.castellan.server.kafka.shard.KeyedShards;
import io.castellan.server.kafka.shard.PartitionShardLog;
import io.castellan.server.kafka.shard.ShardRuntime;
import io.castellan.server.kafka.share.ShareKey;
import io.castellan.server.kafka.sharehost.StateBeginnings;
import io.castellan.server.kafka.sharehost.StateStore;
import io.castellan.server.net.SlowTasks;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/** Creates and wires the group coordinator. */
final class Groups {
  private static final String CHECKPOINT_FILE = ".castellan_coordinators";

  private final ShardRuntime<GroupShard> runtime;
  private final KeyedShards<GroupShard> shards;
  private final GroupCounts counts = new GroupCounts();

  /** The timing configs that a consumer group can override. */
  private record ConsumerTimes(MemberTimes members, int assignmentIntervalMs) {
    private static final String INTERVAL = "consumer.assignment.interval.ms";

    static ConsumerTimes read(Settings group, Settings broker) {
      return new ConsumerTimes(
          new MemberTimes(
              group.getInt("consumer.session.timeout.ms"),
              group.getInt("consumer.heartbeat.interval.ms")),
          group.isSet(INTERVAL) || broker.isSet("group." + INTERVAL)
              ? group.getInt(INTERVAL)
              : ConsumerRules.BY_SIZE);
    }
  }

  /**
   * Creates the group coordinator.
   *
   * @param broker returns the broker's current config
   * @param admission returns the error for the first member of a new consumer, share or streams
   *     group, or NONE to admit it
   */
  Groups(
      BrokerConfig config,
      Supplier<Settings> broker,
      CoordinatorHost host,
      StateStore shareStates,
      MemberTimes.Lookup shareTimes,
      Supplier<ErrorCode> admission) {
    Supplier<ClusterImage> cluster = host.metadataCache()::image;
    OffsetsSettings offsets = config.offsets();
    io.castellan.server.config.GroupSettings limits = config.groups();
    GroupSettings settings =
        new GroupSettings(
            limits.minSessionTimeoutMs(),
            limits.maxSessionTimeoutMs(),
            limits.initialRebalanceDelayMs(),
            limits.maxSize(),
            offsets.metadataMaxBytes(),
            offsets.retentionMs());

    ClassicGroups classics = new ClassicGroups(settings, () -> UUID.randomUUID().toString());
    Map<GroupKind, ModernGroup.Factory> kinds = new EnumMap<>(GroupKind.class);
    GroupRules<ConsumerTimes> ownRules =
        new GroupRules<>(broker, cluster, group -> ConsumerTimes.read(group, broker.get()));
    Surroundings surroundings =
        new Surroundings(
            rules(config.consumerGroups(), ownRules),
            groupId -> ownRules.of(groupId).members,
            cluster,
            new RegexSearch(SlowTasks.executor(), cluster, this::onTopicsFound, System::nanoTime),
            classics);
    kinds.put(
        GroupKind.CONSUMER, (groupId, seat) -> new ConsumerGroup(groupId, surroundings, seat));
    ShareRules shareRules =
        new ShareRules(
            config.shareGroups().maxSize(),
            shareTimes,
            cluster,
            new StateBeginnings(
                shareStates,
                (groupId, answer) ->
                    askShares(groupId, (group, nowMs, out) -> answer.accept(group.epoch())),
                (groupId, partitions) ->
                    askShares(
                        groupId, (group, nowMs, out) -> group.onBegun(partitions, nowMs, out)),
                (groupId, partitions) ->
                    askShares(
                        groupId, (group, nowMs, out) -> group.onEnded(partitions, nowMs, out))));
    kinds.put(GroupKind.SHARE, (groupId, seat) -> new ShareGroup(groupId, shareRules, seat));
    StreamsGroups streamsGroups = new StreamsGroups(config.streamsGroups(), broker, cluster);
    kinds.put(GroupKind.STREAMS, streamsGroups.factory());
    MemberMetadataBudget metadata =
        new MemberMetadataBudget(RequestLimits.get().maxHeldBytes(), new AtomicLong()::addAndGet);
    this.runtime =
        host.createRuntime(
            OffsetsTopic.NAME,
            () ->
                new GroupShard(
                    classics, offsets.retentionCheckMs(), kinds, counts, admission, metadata),
            new PartitionShardLog(
                OffsetsTopic.NAME,
                host.partitions(),
                (short) offsets.requiredAcks(),
                offsets.commitTimeoutMs(),
                offsets.loadBufferBytes()),
            CHECKPOINT_FILE,
            Objects.requireNonNull(Compression.ofId(offsets.compressionCodec())));

    this.shards = new KeyedShards<>(runtime, () -> host.partitionCount(OffsetsTopic.NAME));
  }

  private static ConsumerRules rules(
      ConsumerGroupSettings config, GroupRules<ConsumerTimes> ownRules) {
    return new ConsumerRules(
        config.maxSize(),
        groupId -> ownRules.of(groupId).assignmentIntervalMs,
        config.regexRefreshMs(),
        config.assignors().stream()
            .map(name -> name.equals("range") ? new RangeAssignor() : new UniformAssignor())
            .toList(),
        ConsumerRules.Migration.valueOf(config.migrationPolicy().toUpperCase(Locale.ROOT)));
  }

  private void askShares(String groupId, ShardRuntime.Task<ShareGroup> task) {
    shards.goOn(
        groupId,
        (shard, nowMs, out) ->
            shard.ask(
                groupId,
                GroupKind.SHARE,
                ShareGroup.class,
                false,
                group -> task.run(group, nowMs, out),
                error -> {},
                nowMs,
                out));
  }

  private void onTopicsFound(String groupId, Map<String, List<String>> topics) {
    shards.goOn(
        groupId,
        (shard, nowMs, out) ->
            shard.ask(
                groupId,
                GroupKind.CONSUMER,
                ConsumerGroup.class,
                false,
                group -> group.onTopicsFound(topics, nowMs, out),
                error -> {},
                nowMs,
                out));
  }

  /**
   * Commits or discards a transaction's pending offsets after its marker was written to an offsets
   * partition.
   */
  void onMarker(String topic, int partition, long producerId, long offset, boolean committed) {
    if (topic.equals(OffsetsTopic.NAME)) {
      runtime.onMarker(partition, producerId, offset, committed);
    }
  }

  /** Deletes the committed offsets of topics that were deleted or re-created. */
  void onImage(ClusterImage before, ClusterImage after) {
    if (before.topics() == after.topics()) {
      return;
    }
    List<TopicPartition> gone = new ArrayList<>();
    Set<Uuid> ids = new HashSet<>();
    before
        .topics()
        .forEach(
            (name, topic) -> {
              TopicImage now = after.topic(name);
              // A topic from an older cluster that gets its first ID is still the same topic.
              if (now == null || !(topic.id().isZero() || topic.id().equals(now.id()))) {
                ids.add(topic.id());
                topic
                    .partitions()
                    .forEach(lost -> gone.add(new TopicPartition(name, lost.partition())));
              }
            });
    if (!gone.isEmpty()) {
      shards.forEach(
          (shard, nowMs, out) -> {
            shard.forgetPartitions(gone, out);
            shard.forgetTopics(ids, nowMs, out);
          },
          seen -> {});
    }
  }

  /** Receives a snapshot of all groups that this broker coordinates. */
  interface Found {
    /**
     * Called on a coordinator lane, so it must return quickly.
     *
     * @param states the number of groups in each state
     * @param offsets the committed offsets, without log end offsets
     * @param shared the partitions that share groups consume; their progress is in the share
     *     coordinator
     */
    void accept(Map<String, Integer> states, List<GroupLag> offsets, List<ShareKey> shared);
  }

  /** Takes a snapshot of all groups that this broker coordinates. */
  void collect(Found found) {
    // The shards add to these one after another, each on its own lane, so there is no concurrent
    // access.
    List<GroupLag> all = new ArrayList<>();
    List<ShareKey> shared = new ArrayList<>();
    Map<String, Integer> states = new TreeMap<>();
    shards.forEach(
        (shard, nowMs, out) -> {
          for (Group group : shard.groups()) {
            states.merge(group.stateText(), 1, Integer::sum);
            if (group instanceof ShareGroup sharing) {
              sharing
                  .begun()
                  .forEach(
                      (topic, partitions) ->
                          partitions.forEach(
                              number -> shared.add(new ShareKey(group.id(), topic, number))));
            }
            shard
                .offsets(group.id())
                .forEach(
                    (partition, committed) ->
                        all.add(new GroupLag(group.id(), partition, committed.offset(), -1)));
          }
        },
        error -> found.accept(states, all, shared));
  }

  /** Returns the group coordinator's activity counters. */
  GroupCounts counts() {
    return counts;
  }

  /** Returns the router from a group ID to its shard. */
  KeyedShards<GroupShard> shards() {
    return shards;
  }

  ShardRuntime<GroupShard> runtime() {
    return runtime;
  }
}
