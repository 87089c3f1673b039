package io.castellan.server.kafka.group;

import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.group.common.Group;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;

/** A group and its committed offsets. Owned by its shard. */
final class GroupAndCommittedOffsets {
  /** The group. Replaced by another instance with the same id when the group changes its type. */
  Group group;

  Map<TopicPartition, CommittedOffset> offsets = new HashMap<>();

  /** The offset commits that are being appended to the log, oldest first. */
  final Queue<CommitOffsetsRequest> inFlightCommits = new ArrayDeque<>(1);

  /**
   * The time for which this group is scheduled in the coordinator's timer queue; {@link
   * Long#MAX_VALUE} if it is not scheduled.
   */
  long timerDeadlineMs = Long.MAX_VALUE;

  GroupAndCommittedOffsets(Group group) {
    this.group = group;
  }

  /**
   * Adds committed offsets. The caller must not use the given map afterwards, because this object
   * may keep it.
   */
  void addOffsets(Map<TopicPartition, CommittedOffset> newOffsets) {
    if (offsets.isEmpty()) {
      offsets = newOffsets;
    } else {
      offsets.putAll(newOffsets);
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
    offsets.forEach(
        (partition, committed) -> {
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
