package io.castellan.server.kafka.group.common;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.coordinator.CoordinatorRecord;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A group with server-side assignment: a consumer (KIP-848), share or streams group. This class has
 * what they share: the members with their timeouts, and their target and current assignments. A
 * subclass adds its heartbeat and its assignor, and provides a {@link Factory} to the shard.
 *
 * <p>The whole state is in {@link GroupTable}s whose rows are log records, so loading and live
 * updates use the same code. Invariants: no heartbeat response exposes state that is not committed
 * to the log; member epoch &lt;= assignment epoch &lt;= group epoch.
 *
 * @param <M> the metadata of a member
 * @param <E> the element of an assignment: a partition or a task
 */
public abstract class ModernGroup<M, E> implements Group {
  /** Lets a group call back into the shard that holds it. */
  public interface ShardHandle {
    /**
     * Reschedules the group's timer, because the group's next deadline may have moved earlier.
     * Request handlers need not call this, because the shard checks {@link Group#wakeAtMs} after
     * every request.
     */
    void rescheduleTimer();

    /** Replaces this group with a group of another type that has the same id. */
    void replaceWith(Group successor);

    /** Returns whether the heap has room for the members to hold this much more. */
    default boolean admitsMembers(long bytes) {
      return true;
    }

    /** Notes that the group has a new target assignment. */
    default void onRebalance(GroupKind kind) {}

    /** Notes the last epoch of this group, which is being deleted. */
    default void retireEpoch(int epoch) {}

    /** Returns an upper bound for the epochs of deleted groups with this id. */
    default int retiredEpoch() {
      return 0;
    }
  }

  /** Creates groups of one type. */
  public interface Factory {
    ModernGroup<?, ?> create(String groupId, ShardHandle shardHandle);
  }

  /**
   * The constants of a group type.
   *
   * @param firstEpoch the epoch of a new group, as in Apache Kafka
   * @param emptyBytes the heap that a group without state holds, with its entry in the shard
   */
  public record Schema<M, E>(
      GroupKind kind,
      int firstEpoch,
      int emptyBytes,
      RecordType<M> member,
      RecordType<TargetAssignmentEpoch> targetEpoch,
      RecordType<Set<E>> target,
      RecordType<MemberAssignment<E>> current) {}

  /** The first phase of a {@link GroupCoordinatorOperation}. It throws before it changes state. */
  public interface Change<R> {
    Reply<R> apply(long nowMs) throws GroupException;
  }

  /** The last phase, which runs once the target assignment is updated. */
  public interface Reply<R> {
    R build() throws GroupException;
  }

  public final GroupTable<M> members;
  public final GroupField<TargetAssignmentEpoch> targetEpoch;
  public final GroupTable<Set<E>> targetAssignments;
  public final GroupTable<MemberAssignment<E>> currentAssignments;
  public final MemberTimeouts timeouts;
  public final GroupStateWriteQueue writeQueue;
  public final ShardHandle shardHandle;

  private final String id;
  private final Schema<M, E> schema;
  private final Supplier<ClusterImage> cluster;
  private final Map<String, String> idsByInstance = new HashMap<>();

  /** The number of elements in the last target assignment. */
  private long assignedCount;

  @SuppressWarnings("this-escape") // The constructors only store the callbacks.
  protected ModernGroup(
      String id, Schema<M, E> schema, Supplier<ClusterImage> cluster, ShardHandle shardHandle) {
    this.id = id;
    this.schema = schema;
    this.cluster = cluster;
    this.shardHandle = shardHandle;
    this.writeQueue = new GroupStateWriteQueue(this::updateTargetAssignment, this::onWritten);
    this.members = new GroupTable<>(id, writeQueue, schema.member(), this::onMemberChanged);
    this.targetEpoch =
        field(schema.targetEpoch(), new TargetAssignmentEpoch(schema.firstEpoch(), 0));
    this.targetAssignments = new GroupTable<>(id, writeQueue, schema.target());
    this.currentAssignments =
        new GroupTable<>(id, writeQueue, schema.current(), this::onAssignmentChanged);
    this.timeouts = new MemberTimeouts(members);
  }

  protected final <V> GroupField<V> field(RecordType<V> type, V defaultValue) {
    return new GroupField<>(id, writeQueue, type, defaultValue);
  }

  // ---- what a group type supplies ----

  /** Returns the group epoch. */
  public abstract int epoch();

  /** Returns all tables, in an order in which Apache Kafka can load their tombstones. */
  protected abstract List<GroupTable<?>> tables();

  /** See {@link GroupStateWriteQueue.AssignmentUpdater}. */
  protected abstract void updateTargetAssignment(long nowMs);

  protected abstract String assignorName();

  protected abstract int sessionTimeoutMs(M member);

  /** Returns how long the member may take to revoke. Members of share groups never have to. */
  protected int rebalanceTimeoutMs(M member) {
    return 0;
  }

  /** Returns the instance id of a static member, or null. */
  protected @Nullable String instanceId(M member) {
    return null;
  }

  /** Called after a member was removed, to have the group epoch bumped. */
  protected abstract void onMemberRemoved(String memberId, long nowMs);

  /** Called when a failed log write was rolled back, once per operation in that write. */
  protected abstract void onRollback();

  /** Called when a log write has ended and no other is in flight. */
  protected void onIdle(long nowMs, CoordinatorResult out) {}

  /** Called after a {@link Reply}, to add effects that wait for the same log write. */
  protected void onReplied(long nowMs, CoordinatorResult responses) {}

  protected void onAssignmentChanged(
      String memberId, @Nullable MemberAssignment<E> before, @Nullable MemberAssignment<E> after) {}

  protected void onMemberChanged(String memberId, @Nullable M before, @Nullable M after) {
    String oldInstanceId = before == null ? null : instanceId(before);
    if (oldInstanceId != null) {
      idsByInstance.remove(oldInstanceId, memberId);
    }
    String newInstanceId = after == null ? null : instanceId(after);
    if (newInstanceId != null) {
      idsByInstance.put(newInstanceId, memberId);
    }
  }

  // ---- operations ----

  /**
   * Runs a request, and responds once its changes are committed.
   *
   * @param errorResult builds the response if the request is rejected or the write fails
   */
  public <R> void submit(
      Change<R> change,
      Function<GroupException, R> errorResult,
      Consumer<R> callback,
      long nowMs,
      CoordinatorResult out) {
    writeQueue.submit(new Request<>(change, errorResult, callback), nowMs, out);
  }

  private final class Request<R> implements GroupCoordinatorOperation {
    private final Change<R> change;
    private final Function<GroupException, R> errorResult;
    private final Consumer<R> callback;
    private @Nullable Reply<R> reply;

    Request(Change<R> change, Function<GroupException, R> errorResult, Consumer<R> callback) {
      this.change = change;
      this.errorResult = errorResult;
      this.callback = callback;
    }

    @Override
    public void apply(long nowMs) {
      try {
        reply = change.apply(nowMs);
      } catch (GroupException rejection) {
        reply =
            () -> {
              throw rejection;
            };
      }
    }

    @Override
    public void respond(long nowMs, CoordinatorResult responses) {
      try {
        responses.respond(callback, Objects.requireNonNull(reply).build());
        onReplied(nowMs, responses);
      } catch (GroupException rejection) {
        responses.respond(callback, errorResult.apply(rejection));
      }
    }

    @Override
    public void reject(ErrorCode error, CoordinatorResult out) {
      timeouts.onRollback();
      onRollback();
      out.respond(callback, errorResult.apply(new GroupException(error)));
    }
  }

  private void onWritten(long nowMs, CoordinatorResult out) {
    timeouts.onWritten(nowMs);
    if (writeQueue.isIdle()) {
      onIdle(nowMs, out);
    }
    shardHandle.rescheduleTimer();
  }

  // ---- members ----

  public boolean hasMember(String memberId) {
    return members.get(memberId) != null;
  }

  public int size() {
    return members.rows().size();
  }

  /** Returns the member id of the static member with the instance id, or null. */
  public @Nullable String staticMemberId(@Nullable String instanceId) {
    return instanceId == null ? null : idsByInstance.get(instanceId);
  }

  /** Checks that a request comes from a member, and for a static member from its latest id. */
  public void validateIdentity(String memberId, @Nullable String instanceId) throws GroupException {
    String currentId = instanceId == null ? memberId : staticMemberId(instanceId);
    if (currentId == null) {
      throw new GroupException(
          ErrorCode.UNKNOWN_MEMBER_ID, "Instance id " + instanceId + " is unknown.");
    }
    if (!currentId.equals(memberId)) {
      throw new GroupException(
          ErrorCode.FENCED_INSTANCE_ID,
          String.format(
              "Static member %s with instance id %s was fenced by member %s.",
              memberId, instanceId, currentId));
    }
    if (!hasMember(memberId)) {
      throw unknownMember(memberId);
    }
  }

  public GroupException unknownMember(String memberId) {
    return new GroupException(
        ErrorCode.UNKNOWN_MEMBER_ID,
        "Member " + memberId + " is not a member of group " + id + ".");
  }

  /** Rejects a new member if the group is full. */
  public void checkSize(int maxSize) throws GroupException {
    if (size() >= maxSize) {
      throw new GroupException(
          ErrorCode.GROUP_MAX_SIZE_REACHED,
          "The "
              + kind().text()
              + " group has reached its maximum capacity of "
              + maxSize
              + " members.");
    }
  }

  /** Rejects a request if the heap has no room for the members to hold this much more. */
  public void checkRoom(long bytes) throws GroupException {
    if (bytes > 0 && !shardHandle.admitsMembers(bytes)) {
      throw new GroupException(ErrorCode.GROUP_MAX_SIZE_REACHED, NO_ROOM);
    }
  }

  /**
   * Handles a heartbeat with a negative epoch. A static member that leaves temporarily keeps its
   * session, and its assignment stays reserved for it until the session expires.
   */
  public void leave(String memberId, int leaveEpoch, long nowMs) {
    if (leaveEpoch != MemberAssignment.STATIC_LEAVE_EPOCH) {
      removeMember(memberId, nowMs);
      return;
    }
    MemberAssignment<E> current = current(memberId);
    currentAssignments.put(
        memberId, MemberAssignment.stable(leaveEpoch, current.epoch(), current.assigned()));
    // A member that leaves has revoked everything, so its rebalance timeout no longer applies.
    timeouts.cancelRebalanceTimeout(memberId);
  }

  public void removeMember(String memberId, long nowMs) {
    forgetMember(memberId);
    onMemberRemoved(memberId, nowMs);
  }

  /**
   * Removes a member's timeouts and records. The member metadata record is removed last, because
   * Apache Kafka cannot load the tombstones in any other order.
   */
  protected void forgetMember(String memberId) {
    timeouts.cancelAll(memberId);
    currentAssignments.remove(memberId);
    targetAssignments.remove(memberId);
    members.remove(memberId);
  }

  /**
   * Removes members whose session or rebalance timeout has expired. With no members, it just
   * triggers an update of the target assignment.
   */
  protected void expire(List<String> memberIds, long nowMs, CoordinatorResult out) {
    Change<ErrorCode> removal =
        laterMs -> {
          timeouts.removeExpired(memberIds, memberId -> removeMember(memberId, laterMs));
          return () -> ErrorCode.NONE;
        };
    submit(removal, GroupException::code, error -> {}, nowMs, out);
  }

  /** Starts or extends the session of a member, if the group has it. */
  public void renewSession(String memberId, long nowMs) {
    M member = members.get(memberId);
    if (member != null) {
      timeouts.renewSession(memberId, nowMs + sessionTimeoutMs(member));
    }
  }

  // ---- assignments ----

  public MemberAssignment<E> current(String memberId) {
    MemberAssignment<E> current = currentAssignments.get(memberId);
    return current == null ? MemberAssignment.stable(0, 0, Map.of()) : current;
  }

  public Set<E> target(String memberId) {
    return Objects.requireNonNullElse(targetAssignments.get(memberId), Set.of());
  }

  /** Returns the group epoch for which the target assignment was computed. */
  public int assignmentEpoch() {
    return targetEpoch.get().epoch();
  }

  /** Returns whether the target assignment of a non-empty group is older than the group epoch. */
  public boolean isAssignmentStale() {
    return epoch() > assignmentEpoch() && !isEmpty();
  }

  /** Returns whether the heap has room for a target assignment with this many elements. */
  public boolean admitsAssignment(long count, int elementBytes) {
    long held =
        Math.max(
            assignedCount, targetAssignments.rows().values().stream().mapToLong(Set::size).sum());
    boolean admitted = count <= held || shardHandle.admitsMembers((count - held) * elementBytes);
    assignedCount = admitted ? count : held;
    return admitted;
  }

  /** Stores the assignor's result as the target assignment of the current group epoch. */
  public void setTargetAssignment(Map<String, Set<E>> targets, long nowMs) {
    targets.forEach((memberId, target) -> targetAssignments.put(memberId, Set.copyOf(target)));
    targetEpoch.put(new TargetAssignmentEpoch(epoch(), nowMs));
    shardHandle.onRebalance(kind());
  }

  public ClusterImage image() {
    return cluster.get();
  }

  /**
   * Returns whether this broker has received the cluster metadata. An image without any topic means
   * that it has not, because at least {@code __consumer_offsets} must exist. An assignment computed
   * from it would revoke everything.
   */
  public static boolean hasMetadata(ClusterImage image) {
    return !image.topics().isEmpty();
  }

  /** Describes the group, including changes that are not yet committed to the log. */
  public GroupDescription<M, E> describe() {
    List<GroupDescription.Member<M, E>> described = new ArrayList<>();
    for (Map.Entry<String, M> member : new TreeMap<>(members.rows()).entrySet()) {
      String memberId = member.getKey();
      MemberAssignment<E> current = current(memberId);
      Set<E> held = new HashSet<>(current.assigned().keySet());
      // Apache Kafka leaves out the tasks that a streams member has yet to revoke.
      if (kind() == GroupKind.CONSUMER) {
        current.forEachHeld(held::add);
      }
      described.add(
          new GroupDescription.Member<>(
              memberId, current.epoch(), member.getValue(), held, target(memberId)));
    }
    return new GroupDescription<>(
        stateAsString(), epoch(), assignmentEpoch(), assignorName(), described);
  }

  // ---- Group interface ----

  @Override
  public long heapBytes() {
    return schema.emptyBytes() + tableBytes(true);
  }

  @Override
  public long memberBytes() {
    return tableBytes(false);
  }

  private long tableBytes(boolean perGroup) {
    long bytes = 0;
    for (GroupTable<?> table : tables()) {
      bytes += table.type.perGroup() == perGroup ? table.heapBytes() : 0;
    }
    return bytes;
  }

  @Override
  public String id() {
    return id;
  }

  @Override
  public GroupKind kind() {
    return schema.kind();
  }

  @Override
  public String protocolType() {
    return kind().text();
  }

  @Override
  public String stateAsString() {
    if (isEmpty()) {
      return "Empty";
    }
    if (isAssignmentStale()) {
      return "Assigning";
    }
    boolean reconciled =
        members.rows().keySet().stream()
            .map(this::current)
            .allMatch(current ->
                current.state() == MemberState.STABLE && current.epoch() == assignmentEpoch());
    return reconciled ? "Stable" : "Reconciling";
  }

  @Override
  public boolean isEmpty() {
    return members.isEmpty();
  }

  @Override
  public boolean hasPendingMembers() {
    return !writeQueue.isIdle();
  }

  @Override
  public abstract Set<String> subscribedTopics();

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
      long emptySinceMs = targetEpoch.get().timeMs();
      return (topic, commitTimeMs) -> Math.max(emptySinceMs, commitTimeMs);
    }
    Set<String> inUse = subscribedTopics();
    return (topic, commitTimeMs) -> inUse.contains(topic) ? -1 : commitTimeMs;
  }

  @Override
  public List<CoordinatorRecord> tombstones() {
    return writeQueue.tombstones(
        tables().stream().flatMap(table -> table.tombstones().stream()).toList());
  }

  @Override
  public void close(ErrorCode error, long nowMs, CoordinatorResult out) {
    writeQueue.close(error, out);
  }

  // ---- loading and replacing ----

  /**
   * Applies a record during log replay. For each key, the latest value arrives last. Records with
   * different keys may arrive in any order, because compaction keeps only the latest of each key.
   *
   * @param keyVersion the record type. Types without a table are ignored: the partition metadata of
   *     share and streams groups (9 and 18) predates the final version of their protocols.
   * @param name the rest of the key after the group id, such as a member id; empty if there is none
   * @param value the value, including its leading version; null for a tombstone
   */
  public void load(short keyVersion, String name, @Nullable ByteBuf value) {
    for (GroupTable<?> table : tables()) {
      if (table.type.keyVersion() == keyVersion) {
        table.replay(name, value);
      }
    }
  }

  /**
   * Called once the log is loaded. Starts a full session timeout for every member, and the
   * rebalance timeout for members that have something to revoke.
   */
  public void onLoaded(long nowMs, CoordinatorResult out) {
    for (Map.Entry<String, M> member : members.rows().entrySet()) {
      String memberId = member.getKey();
      renewSession(memberId, nowMs);
      timeouts.onReconciled(
          memberId, null, current(memberId), nowMs + rebalanceTimeoutMs(member.getValue()));
    }
  }

  /** Returns whether the group has any persistent state. */
  public boolean hasRecords() {
    return !tables().stream().allMatch(GroupTable::isEmpty);
  }

  /**
   * Marks this group as replacing a group of another type. The first log write of this group also
   * deletes the replaced group.
   *
   * @param tombstones the tombstones for the replaced group's records
   */
  public void replace(List<CoordinatorRecord> tombstones) {
    writeQueue.prependToNextWrite(tombstones);
  }

  /**
   * Starts an online upgrade: closes a non-empty group of another type with the same id, and takes
   * over its members. The caller must then submit the joining member's heartbeat, which shares the
   * upgrade's log write.
   *
   * @throws GroupException with the reason why the other group stays as it is
   */
  public void upgradeFrom(Group previous, long nowMs, CoordinatorResult out) throws GroupException {
    throw GroupException.otherType(id, kind());
  }
}
