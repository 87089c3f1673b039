package io.castellan.server.kafka.group;

import io.castellan.server.heap.HeapSize;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.heap.StateBudget.Account;
import io.castellan.server.heap.StateBudget.Scope;
import io.castellan.server.heap.StateKind;
import io.castellan.server.kafka.common.TopicPartition;
import io.netty.buffer.ByteBufUtil;

/**
 * Counts a shard's groups in the {@link StateBudget} and decides whether they may grow. Owned by
 * its shard.
 */
final class GroupBudget {
  /** A map entry with its partition and offset objects, and the strings of topic and metadata. */
  private static final int OFFSET_BYTES = 136;

  /** The length of a group id that {@link #OFFSET_BYTES} covers in the key of a tombstone. */
  private static final int SHORT_ID_BYTES = 64;

  private final StateBudget budget;
  private final Account groups;
  private final Account members;
  private final Account loading;

  /** Apart from the groups, so that transactions go on when those have no more room. */
  private final Account pendingOffsets;

  GroupBudget(Scope scope) {
    this.budget = scope.budget();
    this.groups = scope.open(StateKind.GROUPS);
    this.members = scope.open(StateKind.MEMBERS);
    this.loading = scope.open(StateKind.GROUPS);
    this.pendingOffsets = scope.open(StateKind.TRANSACTIONAL_IDS);
  }

  /** Returns the size of one committed offset, without {@link #keyBytes}. */
  static long offsetBytes(TopicPartition partition, CommittedOffset offset) {
    return OFFSET_BYTES
        + partition.topic().length()
        + (offset.metadata().isEmpty() ? 0 : HeapSize.ofString(offset.metadata()));
  }

  /**
   * Returns what a long group id adds to each offset. Deleting a topic makes the tombstones of all
   * its offsets at once, and each repeats the id.
   */
  static long keyBytes(String groupId) {
    return 2L * Math.max(0, ByteBufUtil.utf8Bytes(groupId) - SHORT_ID_BYTES);
  }

  /** Counts a group's current size. Takes constant time. */
  void count(GroupAndCommittedOffsets entry) {
    set(entry, entry.heapBytes(), entry.group.memberBytes());
  }

  void release(GroupAndCommittedOffsets entry) {
    set(entry, 0, 0);
  }

  private void set(GroupAndCommittedOffsets entry, long groupBytes, long memberBytes) {
    groups.add(groupBytes - entry.countedBytes);
    members.add(memberBytes - entry.countedMemberBytes);
    entry.countedBytes = groupBytes;
    entry.countedMemberBytes = memberBytes;
  }

  /** Counts the replayed state that is not in a registered group yet. */
  void setLoading(long bytes) {
    loading.set(bytes);
  }

  void setPendingOffsets(long bytes) {
    pendingOffsets.set(bytes);
  }

  boolean admitsPendingOffsets(long bytes) {
    return pendingOffsets.admitsGrowth(bytes);
  }

  /** Returns whether a group may store this much more, not counting its members. */
  boolean admitsState(GroupAndCommittedOffsets entry, long bytes) {
    // A group that is not counted yet needs room for itself too.
    return admits(
        StateKind.GROUPS,
        entry,
        entry.countedBytes,
        entry.countedBytes == 0 ? entry.heapBytes() + bytes : bytes);
  }

  /** Returns whether a group's members may hold this much more. */
  boolean admitsMembers(GroupAndCommittedOffsets entry, long bytes) {
    return (entry.countedBytes > 0 || admitsState(entry, 0))
        && admits(StateKind.MEMBERS, entry, entry.countedMemberBytes, bytes);
  }

  /** A group that holds most of a kind is the flood, and leaves the last room to the others. */
  private boolean admits(StateKind kind, GroupAndCommittedOffsets entry, long held, long bytes) {
    if (bytes <= 0) {
      return true;
    }
    boolean isFlood = held > budget.used(kind) / 2;
    return (entry.isNew() || isFlood)
        ? budget.admitsNew(kind, bytes)
        : budget.admitsGrowth(kind, bytes);
  }

  void close() {
    groups.close();
    members.close();
    loading.close();
    pendingOffsets.close();
  }
}
