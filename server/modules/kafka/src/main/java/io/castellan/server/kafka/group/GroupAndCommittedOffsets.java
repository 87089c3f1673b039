package io.castellan.server.kafka.group;

import io.castellan.server.heap.HeapSize;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.group.common.Group;
import io.castellan.server.kafka.group.common.ModernGroup;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A group and its committed offsets. Owned by its shard. */
final class GroupAndCommittedOffsets {
  /** The group. Replaced by another instance with the same id when the group changes its type. */
  Group group;

  /** Changed only by the methods of this class, which keep count of its size. */
  Map<TopicPartition, CommittedOffset> offsets = new HashMap<>();

  /** The offset commits that are being appended to the log, oldest first. */
  final Queue<CommitOffsetsRequest> inFlightCommits = new ArrayDeque<>(1);

  /**
   * The time for which this group is scheduled in the coordinator's timer queue; {@link
   * Long#MAX_VALUE} if it is not scheduled.
   */
  long timerDeadlineMs = Long.MAX_VALUE;

  /** What {@link GroupBudget} has counted for this group. */
  long countedBytes;

  long countedMemberBytes;

  /** The size of the offsets, and the growth that in-flight commits have reserved. */
  private long offsetBytes;

  private final long idBytes;
  private final long keyBytes;

  GroupAndCommittedOffsets(Group group) {
    this.group = group;
    this.idBytes = HeapSize.ofListedName(group.id());
    this.keyBytes = GroupBudget.keyBytes(group.id());
  }

  long heapBytes() {
    return idBytes + group.heapBytes() + offsetBytes;
  }

  /** Returns whether no client depends on the group yet. */
  boolean isNew() {
    return offsets.isEmpty()
        && group.isEmpty()
        && !(group instanceof ModernGroup<?, ?> modern && modern.hasRecords());
  }

  /** Returns how much a commit would add; 0 if it replaces an offset that is at least as large. */
  long growth(TopicPartition partition, CommittedOffset offset) {
    return Math.max(0, bytes(partition, offset) - bytes(partition, offsets.get(partition)));
  }

  void reserve(long bytes) {
    offsetBytes += bytes;
  }

  void putOffset(TopicPartition partition, CommittedOffset offset) {
    offsetBytes += bytes(partition, offset) - bytes(partition, offsets.put(partition, offset));
  }

  void removeOffset(TopicPartition partition) {
    offsetBytes -= bytes(partition, offsets.remove(partition));
  }

  private long bytes(TopicPartition partition, @Nullable CommittedOffset offset) {
    return offset == null ? 0 : keyBytes + GroupBudget.offsetBytes(partition, offset);
  }

  /**
   * Adds committed offsets. The caller must not use the given map afterwards, because this object
   * may keep it.
   */
  void addOffsets(Map<TopicPartition, CommittedOffset> newOffsets) {
    if (offsets.isEmpty()) {
      offsets = newOffsets;
      newOffsets.forEach((partition, offset) -> offsetBytes += bytes(partition, offset));
    } else {
      newOffsets.forEach(this::putOffset);
    }
  }

  /**
   * Returns the partitions whose committed offsets have expired. The group determines when
   * retention starts, unless the client set an explicit expiration time. A partition with an
   * in-flight commit is excluded, because its tombstone would be appended after that commit and
   * delete the new offset.
   */
  List<TopicPartition> expiredOffsets(long retentionMs, long nowMs) {
    Group.OffsetRetention retention = group.retention();
    Set<TopicPartition> beingCommitted = new HashSet<>();
    inFlightCommits.forEach(
        commit -> commit.offsets().forEach(offset -> beingCommitted.add(offset.partition())));
    List<TopicPartition> expired = new ArrayList<>();
    offsets.forEach((partition, committed) -> {
      long sinceMs = retention.retentionStartMs(partition.topic(), committed.commitTimeMs());
      boolean isExpired =
          committed.expireTimeMs() >= 0
              ? sinceMs >= 0 && nowMs >= committed.expireTimeMs()
              : sinceMs >= 0 && nowMs - sinceMs >= retentionMs;
      if (isExpired && !beingCommitted.contains(partition)) {
        expired.add(partition);
      }
    });
    return expired;
  }

  /** Returns whether the group has no members, offsets, in-flight commits or pending members. */
  boolean isUnused() {
    return group.isEmpty()
        && offsets.isEmpty()
        && inFlightCommits.isEmpty()
        && !group.hasPendingMembers();
  }
}
