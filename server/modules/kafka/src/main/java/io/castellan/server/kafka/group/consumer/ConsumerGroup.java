package io.castellan.server.kafka.group.consumer;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.coordinator.CoordinatorRecord;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.group.common.Group;
import io.castellan.server.kafka.group.common.GroupCoordinatorOperation;
import io.castellan.server.kafka.group.common.GroupKind;
import io.castellan.server.kafka.group.common.GroupStateWriteQueue;
import io.castellan.server.kafka.group.common.MemberExpiryOperation;
import io.castellan.server.kafka.group.common.MemberHeartbeatConfig;
import io.castellan.server.kafka.group.common.MemberTimeouts;
import io.castellan.server.kafka.group.common.ModernGroup;
import io.castellan.server.kafka.group.common.OffsetCommitPartitionValidator;
import io.castellan.server.kafka.group.common.OffsetCommitterIdentity;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A consumer group (KIP-848). Owned by its shard's lane.
 *
 * <p>Invariants: a partition has at most one owner; no response exposes state that is not committed
 * to the log; member epoch &lt;= assignment epoch &lt;= group epoch.
 */
public final class ConsumerGroup implements ModernGroup {
  /** The heap that a group without state holds, with its entry in the shard. */
  private static final int EMPTY_BYTES = 2600;

  final ConsumerGroupPersistentState tables;
  final ConsumerGroupMemberValidator validator;
  final ConsumerTargetAssignmentUpdater targetAssigner;
  final RegexSubscriptionRefresher regexes;
  final MemberTimeouts timeouts;
  final ShardHandle shardHandle;

  final ClassicToConsumerProtocolAdapter classicMembers;

  private final String id;
  private final ConsumerGroupConfigAndServices context;
  private final GroupStateWriteQueue writeQueue;
  private final GroupProtocolMigration migration;
  private final ConsumerOffsetEpochValidator offsetValidator;

  /** Creates an empty group. */
  public ConsumerGroup(String id, ConsumerGroupConfigAndServices context, ShardHandle shardHandle) {
    this.id = id;
    this.context = context;
    this.shardHandle = shardHandle;
    this.writeQueue =
        new GroupStateWriteQueue(
            this::updateTargetAssignment,
            (nowMs, out) -> {
              onWritten(nowMs, out);
              shardHandle.rescheduleTimer();
            });
    this.tables = new ConsumerGroupPersistentState(id, writeQueue);
    this.validator = new ConsumerGroupMemberValidator(tables, context.options());
    this.targetAssigner = new ConsumerTargetAssignmentUpdater(id, tables, context, shardHandle);
    this.regexes = new RegexSubscriptionRefresher(id, tables, targetAssigner, context, shardHandle);
    this.timeouts = new MemberTimeouts(tables.members);
    this.classicMembers = new ClassicToConsumerProtocolAdapter(this);
    this.migration = new GroupProtocolMigration(this, context, writeQueue, shardHandle);
    this.offsetValidator = new ConsumerOffsetEpochValidator(tables, context.cluster());
  }

  private void onWritten(long nowMs, CoordinatorResult out) {
    timeouts.onWritten(nowMs);
    if (writeQueue.isIdle()) {
      migration.maybeDowngrade(out);
    }
  }

  private void updateTargetAssignment(long nowMs) {
    regexes.removeUnused();
    targetAssigner.update(nowMs);
  }

  /** Handles a ConsumerGroupHeartbeat request. Responds once its changes are committed. */
  public void heartbeat(
      ConsumerHeartbeatRequest request,
      Consumer<ConsumerHeartbeatResult> callback,
      long nowMs,
      CoordinatorResult out) {
    if (request.epoch() < 0) {
      writeQueue.submit(new ConsumerGroupLeaveOperation(this, request, callback), nowMs, out);
      return;
    }
    if (tables.members.get(request.memberId()) != null) {
      // Renew the session now, so that a slow log write cannot expire the member.
      timeouts.renewSession(request.memberId(), nowMs + heartbeatConfig().sessionTimeoutMs());
    }
    writeQueue.submit(new ConsumerHeartbeatOperation(this, request, callback), nowMs, out);
  }

  /** Applies the result of {@link TopicRegexResolver#resolve}. */
  public void onRegexesResolved(
      Map<String, List<String>> topicsByRegex, long nowMs, CoordinatorResult out) {
    writeQueue.submit(regexes.resultOperation(topicsByRegex), nowMs, out);
  }

  /**
   * Describes the group, showing only state that has been committed to the log.
   *
   * @param onError called instead if the coordinator cannot describe the group
   */
  public void describe(
      Consumer<DescribedConsumerGroup> callback,
      Consumer<ErrorCode> onError,
      long nowMs,
      CoordinatorResult out) {
    writeQueue.submit(
        new GroupCoordinatorOperation() {
          @Override
          public void respond(long laterMs, CoordinatorResult responses) {
            String assignor = tables.index.preferredAssignor();
            responses.respond(
                callback,
                DescribedConsumerGroup.of(
                    tables,
                    stateAsString(),
                    assignor == null ? context.options().assignors().get(0).name() : assignor));
          }

          @Override
          public void reject(ErrorCode error, CoordinatorResult rejections) {
            rejections.respond(onError, error);
          }
        },
        nowMs,
        out);
  }

  /** Returns the entry point for requests from classic protocol members. */
  public ClassicToConsumerProtocolAdapter classicMembers() {
    return classicMembers;
  }

  // ---- methods that the group's heartbeat, join and leave operations call ----

  void submit(GroupCoordinatorOperation operation, long nowMs, CoordinatorResult out) {
    writeQueue.submit(operation, nowMs, out);
  }

  ClusterImage image() {
    return context.cluster().get();
  }

  /**
   * Returns whether there is room to store a member's metadata.
   *
   * @param staticMemberId the current id of the member with the same instance id, or null
   */
  boolean admits(String memberId, @Nullable String staticMemberId, ConsumerGroupMember member) {
    long growth =
        tables.members.growth(staticMemberId == null ? memberId : staticMemberId, memberId, member);
    return growth == 0 || shardHandle.admitsMembers(growth);
  }

  /** Moves a static member's metadata and assignment to its new member id. */
  void replaceStaticMember(String oldMemberId, String memberId) {
    ConsumerGroupMember metadata = tables.members.get(oldMemberId);
    if (metadata != null) {
      ConsumerMemberAssignment current = tables.current(oldMemberId);
      Set<TopicIdPartition> target = tables.target(oldMemberId);
      timeouts.cancelAll(oldMemberId);
      tables.removeMember(oldMemberId);
      tables.members.put(memberId, metadata);
      tables.targetAssignments.put(memberId, target);
      tables.currentAssignments.put(memberId, current.withEpoch(0));
    }
  }

  /** Advances a member by one reconciliation step and returns its new assignment. */
  ConsumerMemberAssignment reconcile(
      String memberId,
      ConsumerGroupMember member,
      @Nullable Set<TopicIdPartition> owned,
      boolean subscriptionChanged) {
    ConsumerAssignmentReconciler reconciler =
        new ConsumerAssignmentReconciler(
            tables.targetEpoch.get().epoch(),
            () -> targetAssigner.targetOf(memberId, member),
            owned,
            partition -> tables.index.isFree(partition, memberId));
    ConsumerMemberAssignment after =
        reconciler.reconcile(tables.current(memberId), subscriptionChanged);
    tables.currentAssignments.put(memberId, after);
    return after;
  }

  void removeMember(String memberId) {
    timeouts.cancelAll(memberId);
    tables.removeMember(memberId);
    targetAssigner.onChange();
  }

  /**
   * Notifies the target assignment updater and the member timeouts that a failed log write was
   * rolled back. Called once per operation in that write.
   */
  void onRollback() {
    targetAssigner.onRollback();
    timeouts.onRollback();
  }

  MemberHeartbeatConfig heartbeatConfig() {
    return context.heartbeatConfigs().of(id);
  }

  /**
   * Returns whether the log matches the in-memory state; see {@link
   * GroupStateWriteQueue#isConsistentWithLog}.
   */
  boolean isConsistentWithLog() {
    return writeQueue.isConsistentWithLog();
  }

  // ---- Group interface ----

  @Override
  public long heapBytes() {
    return EMPTY_BYTES + writeQueue.fieldBytes();
  }

  @Override
  public long memberBytes() {
    return writeQueue.rowBytes();
  }

  @Override
  public String id() {
    return id;
  }

  @Override
  public GroupKind kind() {
    return GroupKind.CONSUMER;
  }

  @Override
  public String protocolType() {
    return "consumer";
  }

  @Override
  public String stateAsString() {
    if (tables.members.isEmpty()) {
      return "Empty";
    }
    if (targetAssigner.isStale()) {
      return "Assigning";
    }
    int epoch = tables.targetEpoch.get().epoch();
    for (String memberId : tables.members.rows().keySet()) {
      ConsumerMemberAssignment current = tables.current(memberId);
      if (current.state() != ConsumerMemberReconciliationState.STABLE || current.epoch() != epoch) {
        return "Reconciling";
      }
    }
    return "Stable";
  }

  @Override
  public boolean isEmpty() {
    return tables.members.isEmpty();
  }

  @Override
  public boolean hasPendingMembers() {
    return !writeQueue.isIdle();
  }

  @Override
  public Set<String> subscribedTopics() {
    return tables.subscribedTopics();
  }

  /**
   * Returns the rule for when the retention period of committed offsets starts. For an empty group,
   * it starts when the last member left, as in a classic group.
   *
   * <p>This differs from Apache Kafka, which counts from the commit time and so expires old offsets
   * as soon as all consumers stop.
   */
  @Override
  public OffsetRetention retention() {
    if (isEmpty()) {
      long emptySinceMs = tables.targetEpoch.get().timeMs();
      return (topic, commitTimeMs) -> Math.max(emptySinceMs, commitTimeMs);
    }
    Set<String> inUse = tables.subscribedTopics();
    return (topic, commitTimeMs) -> inUse.contains(topic) ? -1 : commitTimeMs;
  }

  @Override
  public OffsetCommitPartitionValidator validateOffsetCommit(
      OffsetCommitterIdentity committer, long nowMs) {
    return offsetValidator.validateOffsetCommit(committer);
  }

  @Override
  public ErrorCode validateOffsetFetch(@Nullable String memberId, int memberEpoch) {
    return offsetValidator.validateOffsetFetch(memberId, memberEpoch);
  }

  // ---- persistence ----

  @Override
  public void load(short keyVersion, String name, @Nullable ByteBuf value) {
    tables.load(keyVersion, name, value);
  }

  @Override
  public void replace(List<CoordinatorRecord> tombstones) {
    writeQueue.prependToNextWrite(tombstones);
  }

  @Override
  public boolean upgradeFrom(Group previous, long nowMs, CoordinatorResult out) {
    return migration.upgradeFrom(previous, nowMs, out);
  }

  @Override
  public boolean hasRecords() {
    return !tables.isEmpty();
  }

  @Override
  public void onLoaded(long nowMs, CoordinatorResult out) {
    startSessions(nowMs);
  }

  /**
   * Starts a full session timeout for every member, and the rebalance timeout for members with
   * unrevoked partitions.
   */
  void startSessions(long nowMs) {
    tables
        .members
        .rows()
        .forEach(
            (memberId, member) -> {
              ConsumerGroupMember.ClassicMetadata classic = member.classic();
              timeouts.renewSession(
                  memberId,
                  nowMs
                      + (classic == null
                          ? heartbeatConfig().sessionTimeoutMs()
                          : classic.sessionTimeoutMs()));
              timeouts.onReconciled(
                  memberId, null, tables.current(memberId), nowMs + member.rebalanceTimeoutMs());
            });
  }

  @Override
  public List<CoordinatorRecord> tombstones() {
    return writeQueue.tombstones(tables.tombstones());
  }

  // ---- timers ----

  @Override
  public long wakeAtMs() {
    // While a log write is in flight, do not set the timer for the next target assignment
    // computation. The timer is set again when the write completes.
    return Math.min(
        timeouts.wakeAtMs(), writeQueue.isIdle() ? targetAssigner.wakeAtMs() : Long.MAX_VALUE);
  }

  @Override
  public void onTime(long nowMs, CoordinatorResult out) {
    List<String> expired = timeouts.pollExpired(nowMs);
    // Cancel the rebalance timeouts of the expired members. If a late heartbeat keeps one of them
    // in the group, it then gets a full rebalance timeout again.
    expired.forEach(timeouts::cancelRebalanceTimeout);
    if (!expired.isEmpty() || targetAssigner.wakeAtMs() <= nowMs) {
      writeQueue.submit(
          new MemberExpiryOperation(
              timeouts, expired, (memberId, removedMs) -> removeMember(memberId), this::onRollback),
          nowMs,
          out);
    }
  }

  @Override
  public void close(ErrorCode error, long nowMs, CoordinatorResult out) {
    writeQueue.close(error, out);
  }
}
