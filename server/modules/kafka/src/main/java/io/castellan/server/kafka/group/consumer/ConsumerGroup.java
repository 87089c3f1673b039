package io.castellan.server.kafka.group.consumer;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.coordinator.CoordinatorRecord;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.group.common.CommitPartitionValidator;
import io.castellan.server.kafka.group.common.Group;
import io.castellan.server.kafka.group.common.GroupCoordinatorOperation;
import io.castellan.server.kafka.group.common.GroupDescription;
import io.castellan.server.kafka.group.common.GroupEpoch;
import io.castellan.server.kafka.group.common.GroupException;
import io.castellan.server.kafka.group.common.GroupField;
import io.castellan.server.kafka.group.common.GroupKind;
import io.castellan.server.kafka.group.common.GroupTable;
import io.castellan.server.kafka.group.common.HeartbeatResult;
import io.castellan.server.kafka.group.common.MemberAssignment;
import io.castellan.server.kafka.group.common.MemberHeartbeatConfig;
import io.castellan.server.kafka.group.common.ModernGroup;
import io.castellan.server.kafka.group.common.OffsetCommitterIdentity;
import io.castellan.server.kafka.group.common.OffsetEpochValidator;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import io.castellan.server.kafka.metadata.TopicImage;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A consumer group (KIP-848). A partition has at most one owner. Owned by its shard's lane. */
public final class ConsumerGroup extends ModernGroup<ConsumerGroupMember, TopicIdPartition> {
  private static final int FIRST_EPOCH = 1;
  private static final int EMPTY_BYTES = 2600;
  private static final Schema<ConsumerGroupMember, TopicIdPartition> SCHEMA =
      new Schema<>(
          GroupKind.CONSUMER,
          FIRST_EPOCH,
          EMPTY_BYTES,
          ConsumerGroupRecords.MEMBER,
          ConsumerGroupRecords.TARGET_EPOCH,
          ConsumerGroupRecords.TARGET,
          ConsumerGroupRecords.CURRENT);

  final GroupField<GroupEpoch> groupEpoch =
      field(ConsumerGroupRecords.EPOCH, new GroupEpoch(FIRST_EPOCH, 0));

  /** Whether the log has a partition metadata record written by a broker before 4.1. */
  final GroupField<Boolean> legacyPartitionMetadata =
      field(ConsumerGroupRecords.LEGACY_PARTITION_METADATA, false);

  final GroupTable<ResolvedRegularExpression> resolvedRegexes =
      new GroupTable<>(id(), writeQueue, ConsumerGroupRecords.REGEX);

  final ConsumerGroupConfigAndServices context;
  final ConsumerGroupMemberIndex index = new ConsumerGroupMemberIndex();
  final ConsumerTargetAssigner targetAssigner = new ConsumerTargetAssigner(this);
  final RegexSubscriptionRefresher regexes = new RegexSubscriptionRefresher(this);

  private final ClassicMemberAdapter classicMembers = new ClassicMemberAdapter(this);
  private final GroupProtocolMigration migration = new GroupProtocolMigration(this);
  private final List<GroupTable<?>> tables =
      List.of(
          currentAssignments,
          targetAssignments,
          members,
          resolvedRegexes,
          targetEpoch,
          legacyPartitionMetadata,
          groupEpoch);

  /** Creates an empty group. */
  public ConsumerGroup(String id, ConsumerGroupConfigAndServices context, ShardHandle shardHandle) {
    super(id, SCHEMA, context.cluster(), shardHandle);
    this.context = context;
  }

  /** Handles a ConsumerGroupHeartbeat request. Responds once its changes are committed. */
  public void heartbeat(
      ConsumerHeartbeatRequest request,
      Consumer<HeartbeatResult> callback,
      long nowMs,
      CoordinatorResult out) {
    if (request.epoch() >= 0) {
      // Renew the session now, so that a slow log write cannot expire the member.
      renewSession(request.memberId(), nowMs);
    }
    submit(
        new ConsumerHeartbeatOperation(this, request),
        HeartbeatResult::forError,
        callback,
        nowMs,
        out);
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
      Consumer<GroupDescription<ConsumerGroupMember, TopicIdPartition>> callback,
      Consumer<ErrorCode> onError,
      long nowMs,
      CoordinatorResult out) {
    writeQueue.submit(
        new GroupCoordinatorOperation() {
          @Override
          public void respond(long laterMs, CoordinatorResult responses) {
            responses.respond(callback, describe());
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
  public ClassicMemberAdapter classicMembers() {
    return classicMembers;
  }

  // ---- members of both protocols ----

  /**
   * Makes room for a member's metadata. A static member that has a new id first gets its old
   * metadata and assignment under that id.
   *
   * @param staticId the current id of the member with the same instance id, or null
   */
  void admit(String memberId, @Nullable String staticId, ConsumerGroupMember member)
      throws GroupException {
    String oldId = staticId == null ? memberId : staticId;
    checkRoom(members.growth(oldId, memberId, member));
    ConsumerGroupMember metadata = members.get(oldId);
    if (metadata != null && !oldId.equals(memberId)) {
      MemberAssignment<TopicIdPartition> current = current(oldId);
      Set<TopicIdPartition> target = target(oldId);
      forgetMember(oldId);
      members.put(memberId, metadata);
      targetAssignments.put(memberId, target);
      currentAssignments.put(memberId, MemberAssignment.stable(0, 0, current.assigned()));
    }
  }

  /** Advances a member by one reconciliation step and returns its new assignment. */
  MemberAssignment<TopicIdPartition> reconcile(
      String memberId,
      ConsumerGroupMember member,
      @Nullable Set<TopicIdPartition> owned,
      boolean subscriptionChanged) {
    ConsumerAssignmentReconciler reconciler =
        new ConsumerAssignmentReconciler(
            assignmentEpoch(),
            () -> targetAssigner.targetOf(memberId, member),
            owned,
            partition -> index.isFree(partition, memberId));
    MemberAssignment<TopicIdPartition> after =
        reconciler.reconcile(current(memberId), subscriptionChanged);
    currentAssignments.put(memberId, after);
    return after;
  }

  ConsumerGroupMember.@Nullable ClassicMetadata classicMetadata(@Nullable String memberId) {
    ConsumerGroupMember member = memberId == null ? null : members.get(memberId);
    return member == null ? null : member.classic();
  }

  MemberHeartbeatConfig heartbeatConfig() {
    return context.heartbeatConfigs().of(id());
  }

  /**
   * Returns the log records for the group's whole state. The legacy partition metadata record,
   * which only brokers before 4.1 write, is left out.
   */
  List<CoordinatorRecord> records() {
    return Stream.of(
            groupEpoch,
            members,
            resolvedRegexes,
            targetAssignments,
            targetEpoch,
            currentAssignments)
        .flatMap(table -> table.records().stream())
        .toList();
  }

  // ---- ModernGroup ----

  @Override
  public int epoch() {
    return groupEpoch.get().epoch();
  }

  @Override
  protected List<GroupTable<?>> tables() {
    return tables;
  }

  @Override
  protected void updateTargetAssignment(long nowMs) {
    regexes.removeUnused();
    targetAssigner.update(nowMs);
  }

  @Override
  protected String assignorName() {
    return Objects.requireNonNullElse(
        index.preferredAssignor(), context.options().assignors().get(0).name());
  }

  @Override
  protected int sessionTimeoutMs(ConsumerGroupMember member) {
    ConsumerGroupMember.ClassicMetadata classic = member.classic();
    return classic == null ? heartbeatConfig().sessionTimeoutMs() : classic.sessionTimeoutMs();
  }

  @Override
  protected int rebalanceTimeoutMs(ConsumerGroupMember member) {
    return member.rebalanceTimeoutMs();
  }

  @Override
  protected @Nullable String instanceId(ConsumerGroupMember member) {
    return member.instanceId();
  }

  @Override
  protected void onMemberRemoved(String memberId, long nowMs) {
    targetAssigner.onChange();
  }

  @Override
  protected void onRollback() {
    targetAssigner.onRollback();
  }

  @Override
  protected void onIdle(long nowMs, CoordinatorResult out) {
    migration.maybeDowngrade(out);
  }

  @Override
  protected void onMemberChanged(
      String memberId, @Nullable ConsumerGroupMember before, @Nullable ConsumerGroupMember after) {
    super.onMemberChanged(memberId, before, after);
    index.updateCounts(before, -1);
    index.updateCounts(after, 1);
  }

  @Override
  protected void onAssignmentChanged(
      String memberId,
      @Nullable MemberAssignment<TopicIdPartition> before,
      @Nullable MemberAssignment<TopicIdPartition> after) {
    index.onAssignmentChanged(memberId, before, after);
  }

  @Override
  public void upgradeFrom(Group previous, long nowMs, CoordinatorResult out) throws GroupException {
    migration.upgradeFrom(previous, nowMs, out);
  }

  /** Returns the names of all topics subscribed to by name or by resolved regular expression. */
  @Override
  public Set<String> subscribedTopics() {
    Set<String> topics = new TreeSet<>(index.topics());
    for (String regex : index.regexes()) {
      ResolvedRegularExpression resolved = resolvedRegexes.get(regex);
      if (resolved != null) {
        topics.addAll(resolved.topics());
      }
    }
    return topics;
  }

  @Override
  public CommitPartitionValidator validateOffsetCommit(
      OffsetCommitterIdentity committer, long nowMs) {
    boolean classic = classicMetadata(committer.memberId()) != null;
    return OffsetEpochValidator.validateCommit(this, committer, classic, this::withTopicId);
  }

  private List<TopicIdPartition> withTopicId(TopicPartition partition) {
    TopicImage topic = image().topic(partition.topic());
    return topic == null
        ? List.of()
        : List.of(new TopicIdPartition(topic.id(), partition.partition()));
  }

  @Override
  public ErrorCode validateOffsetFetch(@Nullable String memberId, int memberEpoch) {
    return OffsetEpochValidator.validateFetch(
        this, memberId, memberEpoch, classicMetadata(memberId) != null);
  }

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
      expire(expired, nowMs, out);
    }
  }
}
