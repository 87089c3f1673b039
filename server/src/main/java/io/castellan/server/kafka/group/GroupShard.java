package io.castellan.server.kafka.group;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.group.base.Group;
import io.castellan.server.kafka.group.base.GroupKind;
import io.castellan.server.kafka.group.base.GroupSettings;
import io.castellan.server.kafka.group.base.ModernGroup;
import io.castellan.server.kafka.group.classic.ClassicGroup;
import io.castellan.server.kafka.group.classic.ClassicGroups;
import io.castellan.server.kafka.shard.Effects;
import io.castellan.server.kafka.shard.PendingRecords;
import io.castellan.server.kafka.shard.Shard;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The groups behind one partition of {@code __consumer_offsets}. Owned by its lane. */
public final class GroupShard implements Shard {
  private final long retentionCheckMs;
  private final Supplier<ErrorCode> admission;
  private final GroupTable groups;
  private final OffsetCommits commits;
  private final GroupDeletions deletions;
  private final ClassicRequests classic;
  private final MemberMetadataBudget.Account metadata;
  private final GroupReplay replay;
  private final PendingOffsets pending = new PendingOffsets();
  private long nextRetentionCheckMs = Long.MAX_VALUE;

  /**
   * @param retentionCheckMs {@code offsets.retention.check.interval.ms}
   * @param classics makes classic groups
   * @param factories for each kind of group that is served besides classic ones
   */
  public GroupShard(
      ClassicGroups classics,
      long retentionCheckMs,
      Map<GroupKind, ModernGroup.Factory> factories) {
    this(
        classics,
        retentionCheckMs,
        factories,
        GroupEvents.IGNORED,
        () -> ErrorCode.NONE,
        new MemberMetadataBudget(Long.MAX_VALUE, bytes -> 0));
  }

  /**
   * The same.
   *
   * @param events told of what groups do
   * @param admission what the first member of a group is told whose coordinator assigns
   * @param budget shared by all shards of the broker
   */
  public GroupShard(
      ClassicGroups classics,
      long retentionCheckMs,
      Map<GroupKind, ModernGroup.Factory> factories,
      GroupEvents events,
      Supplier<ErrorCode> admission,
      MemberMetadataBudget budget) {
    this.retentionCheckMs = retentionCheckMs;
    this.admission = admission;
    GroupSettings settings = classics.settings();
    this.groups = new GroupTable(classics, factories);
    this.commits = new OffsetCommits(groups, settings, events);
    this.deletions = new GroupDeletions(groups, pending, settings, events);
    this.metadata = budget.new Account(groups);
    this.classic = new ClassicRequests(groups, events, metadata);
    this.replay = new GroupReplay(groups);
  }

  // ---- requests of members ----

  /** JoinGroup, SyncGroup, Heartbeat and LeaveGroup. */
  public ClassicRequests classic() {
    return classic;
  }

  /** What is asked of a group whose coordinator assigns. */
  public interface Request<G extends ModernGroup> {
    /** On the shard's lane. */
    void run(G group);
  }

  /**
   * Put a request to a group whose coordinator assigns. A group without members may become one of
   * another kind.
   *
   * @param type its class, which belongs to the kind
   * @param joins whether the group is made if there is none, or only offsets under its name
   * @param refused told instead that there is no group of this kind, or why none may begin
   */
  public <G extends ModernGroup> void ask(
      String groupId,
      GroupKind kind,
      Class<G> type,
      boolean joins,
      Request<G> request,
      Consumer<ErrorCode> refused,
      long nowMs,
      Effects out) {
    GroupEntry known = groups.get(groupId);
    if (known != null && type.isInstance(known.group)) {
      request.run(type.cast(known.group));
      groups.arm(known);
      return;
    }
    Group before = known == null ? null : known.group;
    ErrorCode error = joins ? admission.get() : ErrorCode.GROUP_ID_NOT_FOUND;
    if (error != ErrorCode.NONE) {
      refused.accept(error);
      return;
    }
    G group = type.cast(groups.make(groupId, kind));
    // Whoever was promised an id by a classic group may use it in any other.
    boolean vacant =
        before != null
            && before.isEmpty()
            && (before.kind() == GroupKind.CLASSIC || !before.expectsMembers());
    if (before != null && vacant) {
      // A classic record may be there that an earlier coordinator could not take out.
      group.replace(
          before instanceof ClassicGroup classic ? classic.allTombstones() : before.tombstones());
    } else if (before != null && !group.adopt(before, nowMs, out)) {
      refused.accept(ErrorCode.GROUP_ID_NOT_FOUND);
      return;
    }
    GroupEntry entry = groups.put(group);
    request.run(group);
    if (!group.isStored()) { // its first member was refused
      if (before == null) {
        groups.remove(entry);
      } else {
        entry.group = before;
      }
    }
    groups.arm(entry);
  }

  /** Whether there is a group of any kind, or offsets, under a name. */
  public boolean knows(String groupId) {
    return groups.get(groupId) != null;
  }

  // ---- offsets ----

  /** See {@link OffsetCommits#commit}. */
  public void commit(
      String groupId,
      CommitRequest request,
      Consumer<List<ErrorCode>> answer,
      long nowMs,
      Effects out) {
    commits.commit(groupId, request, answer, nowMs, out);
  }

  /** What a group committed; empty when there is no such group. */
  public Map<TopicPartition, CommittedOffset> offsets(String groupId) {
    GroupEntry entry = groups.get(groupId);
    return entry == null ? Map.of() : Map.copyOf(entry.offsets);
  }

  /** What a group committed for one partition, or null. */
  public @Nullable CommittedOffset offset(String groupId, TopicPartition partition) {
    GroupEntry entry = groups.get(groupId);
    return entry == null ? null : entry.offsets.get(partition);
  }

  /**
   * Whether a transaction that is open has an offset for a partition, which may count any moment
   * (KIP-447).
   */
  public boolean isUnstable(String groupId, TopicPartition partition) {
    return pending.contain(groupId, partition);
  }

  // ---- administration ----

  /** All groups. */
  public Collection<Group> groups() {
    return groups.all().stream().map(entry -> entry.group).toList();
  }

  /** A group, or null. */
  public @Nullable Group group(String groupId) {
    GroupEntry entry = groups.get(groupId);
    return entry == null ? null : entry.group;
  }

  /** See {@link GroupDeletions#deleteGroup}. */
  public void deleteGroup(String groupId, Consumer<ErrorCode> answer, long nowMs, Effects out) {
    deletions.deleteGroup(groupId, answer, nowMs, out);
  }

  /** See {@link GroupDeletions#deleteOffsets}. */
  public void deleteOffsets(
      String groupId,
      Collection<TopicPartition> partitions,
      Consumer<OffsetDeletion> answer,
      long nowMs,
      Effects out) {
    deletions.deleteOffsets(groupId, partitions, answer, nowMs, out);
  }

  /** Topics are gone: so are the offsets that were committed for them. */
  public void forgetPartitions(Collection<TopicPartition> partitions, Effects out) {
    deletions.forgetPartitions(partitions, out);
  }

  /** Topics are gone: so is what groups have done with them. */
  public void forgetTopics(Set<Uuid> topics, long nowMs, Effects out) {
    deletions.forgetTopics(topics, nowMs, out);
  }

  // ---- loading ----

  @Override
  public void replay(ByteBuffer key, @Nullable ByteBuffer value, long timestampMs) {
    replay.replay(key, value);
  }

  /**
   * A group that goes on from an offset which is lost then reads some records twice, as it may at
   * any failure; and it goes on reading while too few replicas are in sync.
   */
  @Override
  public boolean waitsForReplicas() {
    return false;
  }

  /** Else the offsets of a week could seem to be years old. */
  @Override
  public boolean startsOverWhenClockIsSet() {
    return true;
  }

  @Override
  public void onLoaded(int leaderEpoch, PendingRecords open, long nowMs, Effects out) {
    pending.follow(open);
    replay.finish(nowMs, out);
    groups.all().forEach(groups::arm);
    nextRetentionCheckMs = nowMs + retentionCheckMs;
  }

  @Override
  public void onTransactionCommitted(long nowMs) {
    replay.finishTransaction(nowMs);
  }

  @Override
  public void onUnloaded(long nowMs, Effects out) {
    for (GroupEntry entry : groups.all()) {
      entry.group.abandon(ErrorCode.NOT_COORDINATOR, nowMs, out);
    }
    groups.clear();
    metadata.update();
    nextRetentionCheckMs = Long.MAX_VALUE;
  }

  // ---- time ----

  @Override
  public long wakeAtMs() {
    return Math.min(nextRetentionCheckMs, groups.wakeAtMs());
  }

  @Override
  public void onTime(long nowMs, Effects out) {
    groups.onTime(nowMs, out);
    metadata.update();
    if (nextRetentionCheckMs <= nowMs) {
      nextRetentionCheckMs = nowMs + retentionCheckMs;
      deletions.checkRetention(nowMs, out);
    }
  }
}
