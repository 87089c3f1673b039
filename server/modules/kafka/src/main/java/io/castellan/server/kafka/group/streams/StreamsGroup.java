package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.MemberMetadata;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.Metadata;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.Subtopology;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.Topology;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.group.common.CommitPartitionValidator;
import io.castellan.server.kafka.group.common.GroupException;
import io.castellan.server.kafka.group.common.GroupField;
import io.castellan.server.kafka.group.common.GroupKind;
import io.castellan.server.kafka.group.common.GroupTable;
import io.castellan.server.kafka.group.common.MemberAssignment;
import io.castellan.server.kafka.group.common.ModernGroup;
import io.castellan.server.kafka.group.common.OffsetCommitterIdentity;
import io.castellan.server.kafka.group.common.OffsetEpochValidator;
import io.castellan.server.kafka.metadata.ClusterImage;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A streams group (KIP-1071): the members of one Kafka Streams application, whose tasks the
 * coordinator assigns. Owned by its shard's lane.
 */
public final class StreamsGroup extends ModernGroup<MemberMetadata, AssignedTask> {
  private static final int FIRST_EPOCH = 1;
  private static final int EMPTY_BYTES = 2600;
  private static final Schema<MemberMetadata, AssignedTask> SCHEMA =
      new Schema<>(
          GroupKind.STREAMS,
          FIRST_EPOCH,
          EMPTY_BYTES,
          StreamsGroupRecords.MEMBER,
          StreamsGroupRecords.TARGET_EPOCH,
          StreamsGroupRecords.TARGET,
          StreamsGroupRecords.CURRENT);
  private static final Metadata NEW_GROUP = new Metadata(FIRST_EPOCH, 0, -1, List.of(), -1, -1);
  private static final Topology NO_TOPOLOGY = new Topology(0, List.of());

  public final StreamsGroupTransientState transientState = new StreamsGroupTransientState();

  final GroupField<Metadata> metadata = field(StreamsGroupRecords.METADATA, NEW_GROUP);
  final GroupField<Topology> topology = field(StreamsGroupRecords.TOPOLOGY, NO_TOPOLOGY);
  final StreamsTaskOwnerIndex owners = new StreamsTaskOwnerIndex(members);
  final StreamsTargetAssigner assigner = new StreamsTargetAssigner(this);
  final TopologyCache topologyCache;

  private final Function<String, EffectiveStreamsGroupConfig> options;
  private final List<GroupTable<?>> tables =
      List.of(currentAssignments, targetAssignments, members, targetEpoch, topology, metadata);

  /**
   * Creates an empty group.
   *
   * @param options looks up a group's config by id; called on every heartbeat, so changes take
   *     effect immediately
   * @param cluster supplies the current cluster metadata
   */
  public StreamsGroup(
      String id,
      ShardHandle shardHandle,
      Function<String, EffectiveStreamsGroupConfig> options,
      Supplier<ClusterImage> cluster) {
    super(id, SCHEMA, cluster, shardHandle);
    this.options = options;
    this.topologyCache = new TopologyCache(cluster);
  }

  /** Handles a StreamsGroupHeartbeat request. Responds once its changes are committed. */
  public void heartbeat(
      StreamsHeartbeatRequest request,
      Consumer<StreamsHeartbeatResult> callback,
      long nowMs,
      CoordinatorResult out) {
    submit(
        new StreamsHeartbeatOperation(this, request),
        StreamsHeartbeatResult::forError,
        callback,
        nowMs,
        out);
  }

  /** Returns the application's topology; null before the first member joins. */
  public @Nullable Topology topology() {
    return topology.isEmpty() ? null : topology.get();
  }

  /** Returns the partition count of each internal topic; empty until the topology is ready. */
  public Map<String, Integer> internalPartitionCounts() {
    Map<String, Integer> counts = new TreeMap<>();
    ConfiguredTopology configured = configuredTopology();
    if (configured != null && configured.isReady()) {
      configured
          .subtopologies()
          .forEach(subtopology -> counts.putAll(subtopology.internalPartitionCounts()));
    }
    return counts;
  }

  /**
   * Returns null if the group has no topology, or it is invalid for the cluster's current topics.
   */
  @Nullable ConfiguredTopology configuredTopology() {
    try {
      return topology.isEmpty() ? null : topologyCache.get(topology.get());
    } catch (GroupException topicsHaveChanged) {
      return null;
    }
  }

  EffectiveStreamsGroupConfig options() {
    return options.apply(id());
  }

  // ---- ModernGroup ----

  @Override
  public int epoch() {
    return metadata.get().epoch();
  }

  @Override
  protected List<GroupTable<?>> tables() {
    return tables;
  }

  @Override
  protected void updateTargetAssignment(long nowMs) {
    assigner.update(nowMs);
  }

  @Override
  protected String assignorName() {
    return StickyTaskAssignor.NAME;
  }

  @Override
  protected int sessionTimeoutMs(MemberMetadata member) {
    return options().sessionTimeoutMs();
  }

  @Override
  protected int rebalanceTimeoutMs(MemberMetadata member) {
    return member.rebalanceTimeoutMs();
  }

  @Override
  protected @Nullable String instanceId(MemberMetadata member) {
    return member.instanceId();
  }

  @Override
  protected void onMemberRemoved(String memberId, long nowMs) {
    transientState.clearOffsets(memberId);
    assigner.onMemberRemoved(nowMs);
    if (isEmpty()) {
      transientState.shutdownRequester = null;
    }
  }

  @Override
  protected void onRollback() {
    assigner.onRollback();
  }

  @Override
  protected void onAssignmentChanged(
      String memberId,
      @Nullable MemberAssignment<AssignedTask> before,
      @Nullable MemberAssignment<AssignedTask> after) {
    owners.onChange(memberId, before, after);
  }

  /** The topology counts with the members, because a heartbeat is admitted with both. */
  @Override
  public long heapBytes() {
    return super.heapBytes() - topology.heapBytes();
  }

  @Override
  public long memberBytes() {
    return super.memberBytes() + topology.heapBytes() + transientState.heapBytes();
  }

  @Override
  public String stateAsString() {
    boolean ready =
        !topology.isEmpty() && topology.get().epoch() == metadata.get().validatedTopologyEpoch();
    return ready || isEmpty() ? super.stateAsString() : "NotReady";
  }

  @Override
  public Set<String> subscribedTopics() {
    Set<String> topics = new HashSet<>();
    if (!isEmpty()) {
      for (Subtopology subtopology : topology.get().subtopologies()) {
        topics.addAll(subtopology.sourceTopics());
        subtopology.repartitionSourceTopics().forEach(topic -> topics.add(topic.name()));
      }
    }
    return topics;
  }

  @Override
  public CommitPartitionValidator validateOffsetCommit(
      OffsetCommitterIdentity committer, long nowMs) {
    return committer.generation() < 0 && committer.inTransaction() && committer.memberId().isEmpty()
        ? CommitPartitionValidator.all(ErrorCode.NONE)
        : OffsetEpochValidator.validateCommit(this, committer, false, this::activeTasksOf);
  }

  /** Returns the active tasks that read a partition. */
  private List<AssignedTask> activeTasksOf(TopicPartition partition) {
    ConfiguredTopology configured = configuredTopology();
    if (configured == null) {
      return List.of();
    }
    return configured.subtopologies().stream()
        .filter(subtopology -> subtopology.inputTopics().contains(partition.topic()))
        .map(reader -> new AssignedTask(reader.id(), partition.partition(), StreamsTaskRole.ACTIVE))
        .toList();
  }

  @Override
  public ErrorCode validateOffsetFetch(@Nullable String memberId, int memberEpoch) {
    return OffsetEpochValidator.validateFetch(this, memberId, memberEpoch, false);
  }

  @Override
  public long wakeAtMs() {
    return Math.min(timeouts.wakeAtMs(), assigner.wakeAtMs());
  }

  @Override
  public void onTime(long nowMs, CoordinatorResult out) {
    List<String> expired = timeouts.pollExpired(nowMs);
    if (assigner.endInitialDelay(nowMs) || !expired.isEmpty()) {
      expire(expired, nowMs, out);
    }
  }
}
