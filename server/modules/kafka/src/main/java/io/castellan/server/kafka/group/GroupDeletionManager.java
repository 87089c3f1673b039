package io.castellan.server.kafka.group;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.coordinator.CoordinatorRecord;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.group.common.GroupAppendErrorMapper;
import io.castellan.server.kafka.group.common.GroupCoordinatorOptions;
import io.castellan.server.kafka.group.common.GroupKind;
import io.castellan.server.kafka.group.common.GroupStateWriteQueue;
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
final class GroupDeletionManager {
  private static final Logger log = LoggerFactory.getLogger(GroupDeletionManager.class);

  private final GroupRegistry groups;
  private final PendingTransactionalOffsets pending;
  private final GroupCoordinatorOptions options;
  private final GroupMetricsListener metrics;

  GroupDeletionManager(
      GroupRegistry groups,
      PendingTransactionalOffsets pending,
      GroupCoordinatorOptions options,
      GroupMetricsListener metrics) {
    this.groups = groups;
    this.pending = pending;
    this.options = options;
    this.metrics = metrics;
  }

  /**
   * Deletes an empty group and its offsets.
   *
   * @param callback receives {@code NONE} once the tombstones are committed, or {@code
   *     GROUP_ID_NOT_FOUND}, {@code NON_EMPTY_GROUP}, or the append error
   */
  void deleteGroup(
      String groupId, Consumer<ErrorCode> callback, long nowMs, CoordinatorResult out) {
    GroupAndCommittedOffsets entry = groups.get(groupId);
    if (entry == null) {
      out.respond(callback, ErrorCode.GROUP_ID_NOT_FOUND);
      return;
    }
    if (!entry.group.isEmpty()) {
      out.respond(callback, ErrorCode.NON_EMPTY_GROUP);
      return;
    }
    entry.group.prepareDeletion(
        (error, laterMs, next) -> {
          if (error != ErrorCode.NONE) {
            next.respond(callback, error);
          } else if (!entry.group.isEmpty()) {
            next.respond(callback, ErrorCode.NON_EMPTY_GROUP);
          } else {
            delete(entry, callback, laterMs, next);
          }
        },
        nowMs,
        out);
    groups.schedule(entry);
  }

  private void delete(
      GroupAndCommittedOffsets entry,
      Consumer<ErrorCode> callback,
      long nowMs,
      CoordinatorResult out) {
    String groupId = entry.group.id();
    Set<TopicPartition> toDelete = new HashSet<>(entry.offsets.keySet());
    pending.find((id, partition) -> id.equals(groupId)).values().forEach(toDelete::addAll);
    List<CoordinatorRecord> tombstones = new ArrayList<>(tombstones(groupId, toDelete));
    tombstones.addAll(entry.group.tombstones());
    appendThen(
        tombstones,
        (error, laterMs, next) -> {
          if (error == ErrorCode.NONE) {
            removeOffsets(groupId, toDelete);
            log.info(
                "Deleted a group and its offsets on a DeleteGroups request group={} offsetCount={}",
                groupId,
                toDelete.size());
            boolean idle = entry.group.isEmpty() && entry.offsets.isEmpty();
            if (idle && groups.remove(entry)) {
              entry.group.close(ErrorCode.UNKNOWN_MEMBER_ID, laterMs, next);
            }
          }
          next.respond(callback, GroupAppendErrorMapper.forOffsetCommit(error));
        },
        nowMs,
        out);
  }

  /**
   * Deletes offsets of a group (KIP-496). Offsets of subscribed topics are kept and reported as
   * {@code GROUP_SUBSCRIBED_TO_TOPIC}; an offset that was never committed counts as deleted. In
   * ZooKeeper mode, an empty classic group is deleted with its last offset, as in Apache Kafka.
   *
   * @param callback receives the result once the tombstones are committed
   */
  void deleteOffsets(
      String groupId,
      Collection<TopicPartition> partitions,
      Consumer<OffsetDeleteResult> callback,
      long nowMs,
      CoordinatorResult out) {
    GroupAndCommittedOffsets entry = groups.get(groupId);
    if (entry == null || entry.group.kind() == GroupKind.SHARE) {
      ErrorCode error =
          groupId.isEmpty() ? ErrorCode.INVALID_GROUP_ID : ErrorCode.GROUP_ID_NOT_FOUND;
      out.respond(callback, new OffsetDeleteResult(error, Map.of()));
      return;
    }
    Set<String> subscribed = entry.group.isEmpty() ? Set.of() : entry.group.subscribedTopics();
    if (subscribed == null && !entry.group.protocolType().equals("consumer")) {
      out.respond(callback, new OffsetDeleteResult(ErrorCode.NON_EMPTY_GROUP, Map.of()));
      return;
    }
    Map<TopicPartition, ErrorCode> partitionErrors = new HashMap<>();
    Set<TopicPartition> toDelete = new HashSet<>();
    for (TopicPartition partition : partitions) {
      // Consumers whose subscriptions are unknown may read any topic.
      boolean inUse = subscribed == null || subscribed.contains(partition.topic());
      partitionErrors.put(partition, inUse ? ErrorCode.GROUP_SUBSCRIBED_TO_TOPIC : ErrorCode.NONE);
      if (!inUse
          && (entry.offsets.containsKey(partition) || pending.contains(groupId, partition))) {
        toDelete.add(partition);
      }
    }
    appendThen(
        tombstones(groupId, toDelete),
        (error, laterMs, next) -> {
          if (error == ErrorCode.NONE) {
            removeOffsets(groupId, toDelete);
            metrics.onOffsetsDeleted(toDelete.size());
            if (!toDelete.isEmpty()) {
              log.info(
                  "Deleted committed offsets on an OffsetDelete request group={} offsetCount={}"
                      + " topics={}",
                  groupId,
                  toDelete.size(),
                  topics(toDelete));
            }
            if (!partitionErrors.isEmpty() && !options.kraft()) {
              maybeDeleteEmptyClassicGroup(groupId, laterMs, next);
            }
          }
          ErrorCode groupError = GroupAppendErrorMapper.forOffsetCommit(error);
          next.respond(
              callback,
              new OffsetDeleteResult(
                  groupError, error == ErrorCode.NONE ? partitionErrors : Map.of()));
        },
        nowMs,
        out);
  }

  private void maybeDeleteEmptyClassicGroup(String groupId, long nowMs, CoordinatorResult out) {
    GroupAndCommittedOffsets entry = groups.get(groupId);
    if (entry != null
        && entry.group.kind() == GroupKind.CLASSIC
        && pending.find((id, partition) -> id.equals(groupId)).isEmpty()) {
      deleteGroupIfUnused(entry, nowMs, out);
    }
  }

  /**
   * Removes offsets from memory. Looks the group up again, because it may have been deleted or
   * recreated during the append.
   */
  private void removeOffsets(String groupId, Collection<TopicPartition> partitions) {
    GroupAndCommittedOffsets entry = groups.get(groupId);
    if (entry != null) {
      partitions.forEach(entry::removeOffset);
      groups.count(entry);
    }
  }

  /**
   * Appends the records and then runs the callback; runs it immediately if there are no records.
   */
  private static void appendThen(
      List<CoordinatorRecord> records,
      CoordinatorResult.CommitCallback callback,
      long nowMs,
      CoordinatorResult out) {
    if (records.isEmpty()) {
      callback.onCommitted(ErrorCode.NONE, nowMs, out);
    } else {
      append(records, callback, out);
    }
  }

  /**
   * Appends tombstones in as many batches as they need, so that a group of any size can be deleted.
   * The callback runs after the last batch, with the first error.
   */
  private static void append(
      List<CoordinatorRecord> records,
      CoordinatorResult.CommitCallback callback,
      CoordinatorResult out) {
    List<List<CoordinatorRecord>> batches = GroupStateWriteQueue.splitIntoBatches(records);
    int[] remaining = {batches.size()};
    ErrorCode[] firstError = {ErrorCode.NONE};
    for (List<CoordinatorRecord> batch : batches) {
      out.append(
          batch,
          (error, nowMs, next) -> {
            if (firstError[0] == ErrorCode.NONE) {
              firstError[0] = error;
            }
            if (--remaining[0] == 0) {
              callback.onCommitted(firstError[0], nowMs, next);
            }
          });
    }
  }

  /** Removes all group state for deleted topics, except committed offsets. */
  void onTopicsDeleted(Set<Uuid> topics, long nowMs, CoordinatorResult out) {
    for (GroupAndCommittedOffsets entry : groups.all()) {
      entry.group.onTopicsDeleted(topics, nowMs, out);
      groups.schedule(entry);
    }
  }

  /** Deletes the committed offsets of deleted partitions. */
  void onPartitionsDeleted(Collection<TopicPartition> partitions, CoordinatorResult out) {
    Set<TopicPartition> deleted = new HashSet<>(partitions);
    Map<String, List<TopicPartition>> pendingByGroup =
        pending.find((id, partition) -> deleted.contains(partition));
    for (GroupAndCommittedOffsets entry : groups.all()) {
      Set<TopicPartition> toDelete =
          new HashSet<>(pendingByGroup.getOrDefault(entry.group.id(), List.of()));
      // Iterate over the smaller of the deleted partitions and the group's offsets. Either may be
      // large, and this runs for every group.
      if (deleted.size() < entry.offsets.size()) {
        deleted.stream().filter(entry.offsets::containsKey).forEach(toDelete::add);
      } else {
        entry.offsets.keySet().stream().filter(deleted::contains).forEach(toDelete::add);
      }
      pendingByGroup.remove(entry.group.id());
      deleteOffsetsOfDeletedTopics(entry.group.id(), toDelete, out);
    }
    // Also delete the offsets of groups that have only uncommitted transactional offsets. The loop
    // above misses these groups, because they are not created until the transaction commits.
    pendingByGroup.forEach(
        (groupId, toDelete) -> deleteOffsetsOfDeletedTopics(groupId, toDelete, out));
  }

  /**
   * Deletes expired offsets, and then groups with no members and no offsets. An offset with a
   * pending transactional commit does not expire.
   */
  void cleanupExpiredOffsets(long nowMs, CoordinatorResult out) {
    Map<String, List<TopicPartition>> pendingByGroup = pending.find((id, partition) -> true);
    for (GroupAndCommittedOffsets entry : groups.all()) {
      List<TopicPartition> expired = entry.expiredOffsets(options.offsetsRetentionMs(), nowMs);
      List<TopicPartition> pendingPartitions = pendingByGroup.get(entry.group.id());
      if (pendingPartitions != null) {
        expired.removeAll(Set.copyOf(pendingPartitions));
        deleteExpiredOffsets(entry, expired, (laterMs, next) -> {}, out);
      } else if (expired.isEmpty()) {
        deleteGroupIfUnused(entry, nowMs, out);
      } else {
        deleteExpiredOffsets(
            entry, expired, (laterMs, next) -> deleteGroupIfUnused(entry, laterMs, next), out);
      }
    }
  }

  private void deleteExpiredOffsets(
      GroupAndCommittedOffsets entry,
      List<TopicPartition> expired,
      DeletionCallback callback,
      CoordinatorResult out) {
    if (!expired.isEmpty()) {
      deleteOffsetsThen(
          entry.group.id(),
          expired,
          (nowMs, next) -> {
            metrics.onOffsetsExpired(expired.size());
            log.info(
                "Deleted expired offsets; consumers of these partitions will start at"
                    + " auto.offset.reset. Raise offsets.retention.minutes to keep offsets longer"
                    + " group={} offsetCount={} retentionMs={} topics={}",
                entry.group.id(),
                expired.size(),
                options.offsetsRetentionMs(),
                topics(expired));
            callback.onDeleted(nowMs, next);
          },
          out);
    }
  }

  /** Runs after the offsets have been deleted. */
  private interface DeletionCallback {
    void onDeleted(long nowMs, CoordinatorResult next);
  }

  private void deleteOffsetsOfDeletedTopics(
      String groupId, Collection<TopicPartition> partitions, CoordinatorResult out) {
    if (!partitions.isEmpty()) {
      deleteOffsetsThen(
          groupId,
          partitions,
          (nowMs, next) ->
              log.info(
                  "Deleted committed offsets because their topics were deleted group={}"
                      + " offsetCount={} topics={}",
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
  private void deleteOffsetsThen(
      String groupId,
      Collection<TopicPartition> partitions,
      DeletionCallback callback,
      CoordinatorResult out) {
    append(
        tombstones(groupId, partitions),
        (error, laterMs, next) -> {
          if (error == ErrorCode.NONE) {
            removeOffsets(groupId, partitions);
            callback.onDeleted(laterMs, next);
          }
        },
        out);
  }

  private static List<String> topics(Collection<TopicPartition> partitions) {
    return partitions.stream().map(TopicPartition::topic).distinct().sorted().toList();
  }

  private static List<CoordinatorRecord> tombstones(
      String groupId, Collection<TopicPartition> partitions) {
    return partitions.stream()
        .map(partition -> OffsetCommitRecordSerde.offsetTombstone(groupId, partition))
        .toList();
  }

  private void deleteGroupIfUnused(
      GroupAndCommittedOffsets entry, long nowMs, CoordinatorResult out) {
    if (entry.isUnused() && groups.remove(entry)) {
      entry.group.close(ErrorCode.UNKNOWN_MEMBER_ID, nowMs, out);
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
