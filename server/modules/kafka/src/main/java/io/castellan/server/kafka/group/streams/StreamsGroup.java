package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.Subtopology;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.Topology;
import io.castellan.server.kafka.coordinator.CoordinatorRecord;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.group.common.GroupKind;
import io.castellan.server.kafka.group.common.GroupStateWriteQueue;
import io.castellan.server.kafka.group.common.MemberExpiryOperation;
import io.castellan.server.kafka.group.common.ModernGroup;
import io.castellan.server.kafka.group.common.OffsetCommitPartitionValidator;
import io.castellan.server.kafka.group.common.OffsetCommitterIdentity;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.netty.buffer.ByteBuf;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A streams group (KIP-1071): the members of one Kafka Streams application, whose tasks the
 * coordinator assigns. Owned by its shard's lane.
 */
public final class StreamsGroup implements ModernGroup {
  /** The heap that a group without state holds, with its entry in the shard. */
  private static final int EMPTY_BYTES = 2600;

  private static final String PROTOCOL_TYPE = "streams";

  private final GroupStateWriteQueue writeQueue;
  private final StreamsGroupAssignmentManager manager;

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
    this.writeQueue =
        new GroupStateWriteQueue(
            this::updateTargetAssignment,
            (nowMs, out) -> {
              onWritten(nowMs);
              shardHandle.rescheduleTimer();
            });
    this.manager = new StreamsGroupAssignmentManager(id, writeQueue, options, cluster, shardHandle);
  }

  private void onWritten(long nowMs) {
    manager.timeouts.onWritten(nowMs);
  }

  private void updateTargetAssignment(long nowMs) {
    manager.updateTargetAssignment(nowMs);
  }

  /** Handles a StreamsGroupHeartbeat request. Responds once its changes are committed. */
  public void heartbeat(
      StreamsHeartbeatRequest request,
      Consumer<StreamsHeartbeatResult> callback,
      long nowMs,
      CoordinatorResult out) {
    writeQueue.submit(
        request.body().memberEpoch() < 0
            ? new StreamsGroupLeaveOperation(manager, request, callback)
            : new StreamsHeartbeatOperation(manager, request, callback),
        nowMs,
        out);
  }

  /** Returns the group's description for StreamsGroupDescribe. */
  public DescribedStreamsGroup describe() {
    return DescribedStreamsGroup.of(manager);
  }

  /** Returns the group's persistent state. */
  StreamsGroupPersistentState tables() {
    return manager.tables;
  }

  // ---- Group interface ----

  @Override
  public long heapBytes() {
    return EMPTY_BYTES + writeQueue.fieldBytes();
  }

  @Override
  public long memberBytes() {
    return writeQueue.rowBytes() + manager.transientState.heapBytes();
  }

  @Override
  public String id() {
    return manager.id;
  }

  @Override
  public GroupKind kind() {
    return GroupKind.STREAMS;
  }

  @Override
  public String protocolType() {
    return PROTOCOL_TYPE;
  }

  @Override
  public String stateAsString() {
    return manager.stateAsString();
  }

  @Override
  public boolean isEmpty() {
    return manager.tables.members.isEmpty();
  }

  @Override
  public boolean hasPendingMembers() {
    return !writeQueue.isIdle();
  }

  @Override
  public Set<String> subscribedTopics() {
    Set<String> topics = new HashSet<>();
    Topology topology = manager.tables.topology();
    if (topology != null && !isEmpty()) {
      for (Subtopology subtopology : topology.subtopologies()) {
        topics.addAll(subtopology.sourceTopics());
        subtopology.repartitionSourceTopics().forEach(topic -> topics.add(topic.name()));
      }
    }
    return topics;
  }

  /**
   * Returns the rule for expiring the group's committed offsets. As for consumer groups, the
   * retention period of an empty group starts when its last member left.
   */
  @Override
  public OffsetRetention retention() {
    if (isEmpty()) {
      long emptySinceMs = manager.tables.targetEpoch.get().assignmentTimestamp();
      return (topic, commitTimeMs) -> Math.max(emptySinceMs, commitTimeMs);
    }
    Set<String> inUse = subscribedTopics();
    return (topic, commitTimeMs) -> inUse.contains(topic) ? -1 : commitTimeMs;
  }

  @Override
  public OffsetCommitPartitionValidator validateOffsetCommit(
      OffsetCommitterIdentity committer, long nowMs) {
    return new StreamsOffsetCommitValidator(manager).validate(committer);
  }

  @Override
  public ErrorCode validateOffsetFetch(@Nullable String memberId, int memberEpoch) {
    if (memberId == null && memberEpoch < 0) {
      return ErrorCode.NONE;
    }
    if (memberId == null || manager.tables.members.get(memberId) == null) {
      return ErrorCode.UNKNOWN_MEMBER_ID;
    }
    return manager.tables.currentAssignmentOf(memberId).epoch() == memberEpoch
        ? ErrorCode.NONE
        : ErrorCode.STALE_MEMBER_EPOCH;
  }

  // ---- persistence ----

  @Override
  public void load(short keyVersion, String name, @Nullable ByteBuf value) {
    manager.tables.load(keyVersion, name, value);
  }

  @Override
  public void replace(List<CoordinatorRecord> tombstones) {
    writeQueue.prependToNextWrite(tombstones);
  }

  @Override
  public boolean hasRecords() {
    return !manager.tables.isEmpty();
  }

  @Override
  public void onLoaded(long nowMs, CoordinatorResult out) {
    manager
        .tables
        .members
        .rows()
        .forEach(
            (memberId, member) -> {
              manager.timeouts.renewSession(memberId, nowMs + manager.options().sessionTimeoutMs());
              manager.timeouts.onReconciled(
                  memberId,
                  null,
                  manager.tables.currentAssignmentOf(memberId),
                  nowMs + member.rebalanceTimeoutMs());
            });
  }

  @Override
  public List<CoordinatorRecord> tombstones() {
    return writeQueue.tombstones(manager.tables.tombstones());
  }

  // ---- timers ----

  @Override
  public long wakeAtMs() {
    long wakeAtMs = manager.timeouts.wakeAtMs();
    return manager.transientState.initialDelayEndMs > 0
        ? Math.min(wakeAtMs, manager.transientState.initialDelayEndMs)
        : wakeAtMs;
  }

  @Override
  public void onTime(long nowMs, CoordinatorResult out) {
    List<String> expired = manager.timeouts.pollExpired(nowMs);
    boolean initialDelayEnded =
        manager.transientState.initialDelayEndMs > 0 && !manager.isInInitialDelay(nowMs);
    if (initialDelayEnded) {
      manager.transientState.initialDelayEndMs = 0;
    }
    if (initialDelayEnded || !expired.isEmpty()) {
      writeQueue.submit(
          new MemberExpiryOperation(
              manager.timeouts, expired, manager::removeMember, manager::onRollback),
          nowMs,
          out);
    }
  }

  @Override
  public void close(ErrorCode error, long nowMs, CoordinatorResult out) {
    writeQueue.close(error, out);
  }
}
