package io.castellan.server.kafka.group;

import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.group.base.Group;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;

/** A group and its committed offsets. Owned by its shard. */
final class GroupEntry {
  /** The group. Replaced by another instance with the same id when the group changes its type. */
  Group group;

  Map<TopicPartition, CommittedOffset> offsets = new HashMap<>();

  /** The offset commits that are being appended to the log, oldest first. */
  final Queue<CommitRequest> committing = new ArrayDeque<>(1);

  /**
   * The deadline at which the group is scheduled in the shard's timer; {@link Long#MAX_VALUE} if it
   * is not scheduled.
   */
  long alarmMs = Long.MAX_VALUE;

  GroupEntry(Group group) {
    this.group = group;
  }

  /** Adds offsets and takes ownership of the map. */
  void takeOffsets(Map<TopicPartition, CommittedOffset> more) {
    if (offsets.isEmpty()) {
      offsets = more;
    } else {
      offsets.putAll(more);
    }
  }

  /**
   * Returns the expired offsets. The group determines when retention starts, unless the client set
   * an explicit expiration time. Offsets with an in-flight commit are excluded, because the
   * tombstone would follow that commit in the log.
   */
  List<TopicPartition> expiredOffsets(long retentionMs, long nowMs) {
    Group.Retention retention = group.retention();
    Set<TopicPartition> renewed = new HashSet<>();
    committing.forEach(commit -> commit.offsets().forEach(one -> renewed.add(one.partition())));
    List<TopicPartition> expired = new ArrayList<>();
    offsets.forEach(
        (partition, committed) -> {
          long sinceMs = retention.sinceMs(partition.topic(), committed.commitTimeMs());
          boolean over =
              committed.expireTimeMs() >= 0
                  ? sinceMs >= 0 && nowMs >= committed.expireTimeMs()
                  : sinceMs >= 0 && nowMs - sinceMs >= retentionMs;
          if (over && !renewed.contains(partition)) {
            expired.add(partition);
          }
        });
    return expired;
  }

  /** Returns whether the group has no members, offsets, in-flight commits or pending members. */
  boolean isAbandoned() {
    return group.isEmpty() && offsets.isEmpty() && committing.isEmpty() && !group.expectsMembers();
  }
}
