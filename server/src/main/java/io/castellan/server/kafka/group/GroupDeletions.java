package io.castellan.server.kafka.group;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.group.base.AppendErrors;
import io.castellan.server.kafka.group.base.GroupKind;
import io.castellan.server.kafka.group.base.GroupSettings;
import io.castellan.server.kafka.shard.CoordinatorRecord;
import io.castellan.server.kafka.shard.Effects;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes groups and committed offsets on an admin request, on topic deletion, or when their
 * retention expires. Owned by its shard's lane.
 *
 * <p>An offset is removed from memory only after its tombstone is committed. Offset commits and
 * deletions take effect in log order, so the shard's state always matches the log. Pending
 * transactional offsets also get a tombstone; otherwise the commit marker would restore them.
 */
final class GroupDeletions {
  private static final Logger log = LoggerFactory.getLogger(GroupDeletions.class);

  private final GroupTable groups;
  private final PendingOffsets pending;
  private final GroupSettings settings;
  private final GroupEvents events;

  GroupDeletions(
      GroupTable groups, PendingOffsets pending, GroupSettings settings, GroupEvents events) {
    this.groups = groups;
    this.pending = pending;
    this.settings = settings;
    this.events = events;
  }

  /**
   * Deletes an empty group and its offsets.
   *
   * @param answer receives {@code NONE} once the tombstones are committed, or {@code
   *     GROUP_ID_NOT_FOUND}, {@code NON_EMPTY_GROUP}, or the append error
   */
  void deleteGroup(String groupId, Consumer<ErrorCode> answer, long nowMs, Effects out) {
    GroupEntry entry = groups.get(groupId);
    if (entry == null) {
      out.answer(answer, ErrorCode.GROUP_ID_NOT_FOUND);
      return;
    }
    if (!entry.group.isEmpty()) {
      out.answer(answer, ErrorCode.NON_EMPTY_GROUP);
      return;
    }
    entry.group.release(
        (error, laterMs, next) -> {
          if (error != ErrorCode.NONE) {
            next.answer(answer, error);
          } else if (!entry.group.isEmpty()) {
            next.answer(answer, ErrorCode.NON_EMPTY_GROUP);
          } else {
            delete(entry, answer, laterMs, next);
          }
        },
        nowMs,
        out);
    groups.arm(entry);
  }

  private void delete(GroupEntry entry, Consumer<ErrorCode> answer, long nowMs, Effects out) {
    String groupId = entry.group.id();
    Set<TopicPartition> doomed = new HashSet<>(entry.offsets.keySet());
    pending.find((id, partition) -> id.equals(groupId)).values().forEach(doomed::addAll);
    List<CoordinatorRecord> tombstones = new ArrayList<>(tombstones(groupId, doomed));
    tombstones.addAll(entry.group.tombstones());
    whenWritten(
        tombstones,
        (error, laterMs, next) -> {
          if (error == ErrorCode.NONE) {
            remove(groupId, doomed);
            log.info(
                "Deleted a group and its offsets on a DeleteGroups request group={} offsets={}",
                groupId,
                doomed.size());
            boolean idle = entry.group.isEmpty() && entry.offsets.isEmpty();
            if (idle && groups.remove(entry)) {
              entry.group.abandon(ErrorCode.UNKNOWN_MEMBER_ID, laterMs, next);
            }
          }
          next.answer(answer, AppendErrors.ofCommit(error));
        },
        nowMs,
        out);
  }

  /**
   * Deletes offsets of a group (KIP-496). Offsets of subscribed topics are kept and reported as
   * {@code GROUP_SUBSCRIBED_TO_TOPIC}; an offset that was never committed counts as deleted. An
   * empty classic group is deleted with its last offset, as in Apache Kafka in ZooKeeper mode.
   *
   * @param answer receives the result once the tombstones are committed
   */
  void deleteOffsets(
      String groupId,
      Collection<TopicPartition> partitions,
      Consumer<OffsetDeletion> answer,
      long nowMs,
      Effects out) {
    GroupEntry entry = groups.get(groupId);
    if (entry == null) {
      ErrorCode error =
          groupId.isEmpty() ? ErrorCode.INVALID_GROUP_ID : ErrorCode.GROUP_ID_NOT_FOUND;
      out.answer(answer, new OffsetDeletion(error, Map.of()));
      return;
    }
    Set<String> subscribed = Set.of();
    if (!entry.group.isEmpty()) {
      Set<String> known = entry.group.subscribedTopics();
      if (known == null) {
        out.answer(answer, new OffsetDeletion(ErrorCode.NON_EMPTY_GROUP, Map.of()));
        return;
      }
      subscribed = known;
    }
    Map<TopicPartition, ErrorCode> outcome = new HashMap<>();
    Set<TopicPartition> doomed = new HashSet<>();
    for (TopicPartition partition : partitions) {
      boolean inUse = subscribed.contains(partition.topic());
      outcome.put(partition, inUse ? ErrorCode.GROUP_SUBSCRIBED_TO_TOPIC : ErrorCode.NONE);
      if (!inUse && (entry.offsets.containsKey(partition) || pending.contain(groupId, partition))) {
        doomed.add(partition);
      }
    }
    whenWritten(
        tombstones(groupId, doomed),
        (error, laterMs, next) -> {
          if (error == ErrorCode.NONE) {
            remove(groupId, doomed);
            events.onDeleted(doomed.size());
            if (!doomed.isEmpty()) {
              log.info(
                  "Deleted committed offsets on an OffsetDelete request group={} offsets={}"
                      + " topics={}",
                  groupId,
                  doomed.size(),
                  topics(doomed));
            }
            if (!outcome.isEmpty()) {
              buryIfLeftWithNothing(groupId, laterMs, next);
            }
          }
          ErrorCode failure = AppendErrors.ofCommit(error);
          next.answer(
              answer, new OffsetDeletion(failure, error == ErrorCode.NONE ? outcome : Map.of()));
        },
        nowMs,
        out);
  }

  private void buryIfLeftWithNothing(String groupId, long nowMs, Effects out) {
    GroupEntry entry = groups.get(groupId);
    if (entry != null
        && entry.group.kind() == GroupKind.CLASSIC
        && pending.find((id, partition) -> id.equals(groupId)).isEmpty()) {
      buryIfAbandoned(entry, nowMs, out);
    }
  }

  /**
   * Removes offsets from memory. Looks the group up again, because it may have been deleted or
   * recreated during the append.
   */
  private void remove(String groupId, Collection<TopicPartition> partitions) {
    GroupEntry entry = groups.get(groupId);
    if (entry != null) {
      partitions.forEach(entry.offsets::remove);
    }
  }

  /**
   * Appends the records and then runs the callback; runs it immediately if there are no records.
   */
  private static void whenWritten(
      List<CoordinatorRecord> records, Effects.Committed then, long nowMs, Effects out) {
    if (records.isEmpty()) {
      then.onCommitted(ErrorCode.NONE, nowMs, out);
    } else {
      out.append(records, then);
    }
  }

  /** Removes all group state for deleted topics, except committed offsets. */
  void forgetTopics(Set<Uuid> topics, long nowMs, Effects out) {
    for (GroupEntry entry : groups.all()) {
      entry.group.onTopicsGone(topics, nowMs, out);
      groups.arm(entry);
    }
  }

  /** Deletes the committed offsets of deleted partitions. */
  void forgetPartitions(Collection<TopicPartition> partitions, Effects out) {
    Set<TopicPartition> gone = Set.copyOf(partitions);
    Map<String, List<TopicPartition>> open =
        pending.find((id, partition) -> gone.contains(partition));
    for (GroupEntry entry : groups.all()) {
      Set<TopicPartition> doomed = new HashSet<>(open.getOrDefault(entry.group.id(), List.of()));
      partitions.stream().filter(entry.offsets::containsKey).forEach(doomed::add);
      open.remove(entry.group.id());
      drop(entry.group.id(), doomed, out);
    }
    // A group that has only pending offsets is not registered until the transaction commits.
    open.forEach((groupId, doomed) -> drop(groupId, doomed, out));
  }

  /**
   * Deletes expired offsets, and then groups with no members and no offsets. An offset with a
   * pending transactional commit does not expire.
   */
  void checkRetention(long nowMs, Effects out) {
    Map<String, List<TopicPartition>> open = pending.find((id, partition) -> true);
    for (GroupEntry entry : groups.all()) {
      List<TopicPartition> expired = entry.expiredOffsets(settings.offsetsRetentionMs(), nowMs);
      List<TopicPartition> renewed = open.get(entry.group.id());
      if (renewed != null) {
        expired.removeAll(Set.copyOf(renewed));
        dropExpired(entry, expired, (laterMs, next) -> {}, out);
      } else if (expired.isEmpty()) {
        buryIfAbandoned(entry, nowMs, out);
      } else {
        dropExpired(entry, expired, (laterMs, next) -> buryIfAbandoned(entry, laterMs, next), out);
      }
    }
  }

  private void dropExpired(
      GroupEntry entry, List<TopicPartition> expired, Dropped dropped, Effects out) {
    if (!expired.isEmpty()) {
      dropThen(
          entry.group.id(),
          expired,
          (nowMs, next) -> {
            events.onExpired(expired.size());
            log.info(
                "Deleted expired offsets; consumers of these partitions will start at"
                    + " auto.offset.reset. Raise offsets.retention.minutes to keep offsets longer"
                    + " group={} offsets={} retentionMs={} topics={}",
                entry.group.id(),
                expired.size(),
                settings.offsetsRetentionMs(),
                topics(expired));
            dropped.then(nowMs, next);
          },
          out);
    }
  }

  /** Runs after the offsets have been deleted. */
  private interface Dropped {
    void then(long nowMs, Effects next);
  }

  private void drop(String groupId, Collection<TopicPartition> partitions, Effects out) {
    if (!partitions.isEmpty()) {
      dropThen(
          groupId,
          partitions,
          (nowMs, next) ->
              log.info(
                  "Deleted committed offsets because their topics were deleted group={} offsets={}"
                      + " topics={}",
                  groupId,
                  partitions.size(),
                  topics(partitions)),
          out);
    }
  }

  /**
   * Appends tombstones and then removes the offsets. If the append fails, the offsets stay until
   * the next expiration check.
   */
  private void dropThen(
      String groupId, Collection<TopicPartition> partitions, Dropped dropped, Effects out) {
    out.append(
        tombstones(groupId, partitions),
        (error, laterMs, next) -> {
          if (error == ErrorCode.NONE) {
            remove(groupId, partitions);
            dropped.then(laterMs, next);
          }
        });
  }

  private static List<String> topics(Collection<TopicPartition> partitions) {
    return partitions.stream().map(TopicPartition::topic).distinct().sorted().toList();
  }

  private static List<CoordinatorRecord> tombstones(
      String groupId, Collection<TopicPartition> partitions) {
    return partitions.stream().map(gone -> OffsetRecords.deletedOffset(groupId, gone)).toList();
  }

  private void buryIfAbandoned(GroupEntry entry, long nowMs, Effects out) {
    if (entry.isAbandoned() && groups.remove(entry)) {
      entry.group.abandon(ErrorCode.UNKNOWN_MEMBER_ID, nowMs, out);
      List<CoordinatorRecord> tombstones = entry.group.tombstones();
      if (!tombstones.isEmpty()) {
        out.append(
            tombstones,
            (error, laterMs, next) -> {
              if (error == ErrorCode.NONE) {
                log.info(
                    "Deleted a group that has no members and no offsets group={}",
                    entry.group.id());
              }
            });
      }
    }
  }
}
