package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.Subtopology;
import io.castellan.kafka.protocol.message.StreamsGroupRecord.Topology;
import io.castellan.server.kafka.coordinator.CoordinatorEffects;
import io.castellan.server.kafka.coordinator.CoordinatorRecord;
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
  private static final String PROTOCOL_TYPE = "streams";

  private final GroupStateWriteQueue writeQueue;
  private final StreamsGroupAssignmentManager core;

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
      Function<String, StreamsGroupOptions> options,
      Supplier<ClusterImage> cluster) {
    this.writeQueue =
        new GroupStateWriteQueue(
            this::assign,
            (nowMs, out) -> {
              onWritten(nowMs);
              shardHandle.rescheduleTimer();
            });
    this.core = new StreamsGroupAssignmentManager(id, writeQueue, options, cluster);
  }

  private void onWritten(long nowMs) {
    core.timeouts.onWritten(nowMs);
  }

  private void assign(long nowMs) {
    core.assign(nowMs);
  }

  /** Handles a StreamsGroupHeartbeat request. Responds once its changes are committed. */
  public void heartbeat(
      StreamsHeartbeatRequest request,
      Consumer<StreamsHeartbeatResult> callback,
      long nowMs,
      CoordinatorEffects out) {
    writeQueue.submit(
        request.body().memberEpoch() < 0
            ? new StreamsLeaveOperation(core, request, callback)
            : new StreamsHeartbeatOperation(core, request, callback),
        nowMs,
        out);
  }

  /** Returns the group's description for StreamsGroupDescribe. */
  public DescribedStreamsGroup describe() {
    return DescribedStreamsGroup.of(core);
  }

  /** Returns the group's persistent state. */
  StreamsGroupPersistentState tables() {
    return core.tables;
  }

  // ---- Group interface ----

  @Override
  public String id() {
    return core.id;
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
    return core.stateAsString();
  }

  @Override
  public boolean isEmpty() {
    return core.tables.members.isEmpty();
  }

  @Override
  public boolean hasPendingMembers() {
    return !writeQueue.isIdle();
  }

  @Override
  public Set<String> subscribedTopics() {
    Set<String> topics = new HashSet<>();
    Topology topology = core.tables.topology();
    if (topology != null && !isEmpty()) {
      for (Subtopology subtopology : topology.subtopologies()) {
        topics.addAll(subtopology.sourceTopics());
        subtopology.repartitionSourceTopics().forEach(topic -> topics.add(topic.name()));
      }
    }
    return topics;
  }

  /**
   * Returns the retention rule. As for consumer groups, retention of an empty group starts when the
   * last member left.
   */
  @Override
  public OffsetRetention retention() {
    if (isEmpty()) {
      long emptySinceMs = core.tables.targetEpoch.get().assignmentTimestamp();
      return (topic, commitTimeMs) -> Math.max(emptySinceMs, commitTimeMs);
    }
    Set<String> inUse = subscribedTopics();
    return (topic, commitTimeMs) -> inUse.contains(topic) ? -1 : commitTimeMs;
  }

  @Override
  public OffsetCommitPartitionValidator validateOffsetCommit(
      OffsetCommitterIdentity committer, long nowMs) {
    return new StreamsOffsetCommitValidator(core).validate(committer);
  }

  @Override
  public ErrorCode validateOffsetFetch(@Nullable String memberId, int memberEpoch) {
    if (memberId == null && memberEpoch < 0) {
      return ErrorCode.NONE;
    }
    if (memberId == null || core.tables.members.get(memberId) == null) {
      return ErrorCode.UNKNOWN_MEMBER_ID;
    }
    return core.tables.currentAssignmentOf(memberId).epoch() == memberEpoch
        ? ErrorCode.NONE
        : ErrorCode.STALE_MEMBER_EPOCH;
  }

  // ---- persistence ----

  @Override
  public void load(short keyVersion, String name, @Nullable ByteBuf value) {
    core.tables.load(keyVersion, name, value);
  }

  @Override
  public void replace(List<CoordinatorRecord> tombstones) {
    writeQueue.prependToNextWrite(tombstones);
  }

  @Override
  public boolean hasRecords() {
    return !core.tables.isEmpty();
  }

  @Override
  public void onLoaded(long nowMs, CoordinatorEffects out) {
    core.tables
        .members
        .rows()
        .forEach(
            (memberId, member) -> {
              core.timeouts.renewSession(memberId, nowMs + core.options().sessionTimeoutMs());
              core.timeouts.onReconciled(
                  memberId,
                  null,
                  core.tables.currentAssignmentOf(memberId),
                  nowMs + member.rebalanceTimeoutMs());
            });
  }

  @Override
  public List<CoordinatorRecord> tombstones() {
    return writeQueue.tombstones(core.tables.tombstones());
  }

  // ---- timers ----

  @Override
  public long wakeAtMs() {
    long wakeAtMs = core.timeouts.wakeAtMs();
    return core.softState.initialDelayEndMs > 0
        ? Math.min(wakeAtMs, core.softState.initialDelayEndMs)
        : wakeAtMs;
  }

  @Override
  public void onTime(long nowMs, CoordinatorEffects out) {
    List<String> expired = core.timeouts.pollExpired(nowMs);
    boolean initialDelayEnded =
        core.softState.initialDelayEndMs > 0 && !core.isInInitialDelay(nowMs);
    if (initialDelayEnded) {
      core.softState.initialDelayEndMs = 0;
    }
    if (initialDelayEnded || !expired.isEmpty()) {
      writeQueue.submit(
          new MemberExpiryOperation(core.timeouts, expired, core::remove, core::onRollback),
          nowMs,
          out);
    }
  }

  @Override
  public void close(ErrorCode error, long nowMs, CoordinatorEffects out) {
    writeQueue.close(error, out);
  }
}
