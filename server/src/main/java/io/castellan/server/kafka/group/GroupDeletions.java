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
 * How groups and their offsets end: by an admin, with their topics, or past their retention. Owned
 * by its shard's lane.
 *
 * <p>An offset is gone once its tombstone is in the log. Commits that are written before that come
 * into force before, those that follow it afterwards: the shard says what the log says. What an
 * open transaction has committed gets a tombstone, too, or its marker would bring it back.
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
   * Delete a group that has no members, and its offsets.
   *
   * @param answer gets {@code NONE} once that is in the log, {@code GROUP_ID_NOT_FOUND}, {@code
   *     NON_EMPTY_GROUP}, or why it could not be written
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
   * Delete offsets of a group (KIP-496). Those of topics that members of a consumer group subscribe
   * to are kept, with {@code GROUP_SUBSCRIBED_TO_TOPIC}; an offset that was never committed counts
   * as deleted. A classic group without members goes with its last offset, as on a stock broker
   * with ZooKeeper.
   *
   * @param answer gets the outcome once it is in the log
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
                  "Deleted committed offsets on an OffsetDelete request group={} offsets={} topics={}",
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

  /** The group may be gone by now, and another one of its name be there. */
  private void remove(String groupId, Collection<TopicPartition> partitions) {
    GroupEntry entry = groups.get(groupId);
    if (entry != null) {
      partitions.forEach(entry.offsets::remove);
    }
  }

  /** Goes on at once when there is nothing to write. */
  private static void whenWritten(
      List<CoordinatorRecord> records, Effects.Committed then, long nowMs, Effects out) {
    if (records.isEmpty()) {
      then.onCommitted(ErrorCode.NONE, nowMs, out);
    } else {
      out.append(records, then);
    }
  }

  /** Topics are gone: so is all that groups know of them but for offsets. */
  void forgetTopics(Set<Uuid> topics, long nowMs, Effects out) {
    for (GroupEntry entry : groups.all()) {
      entry.group.onTopicsGone(topics, nowMs, out);
      groups.arm(entry);
    }
  }

  /** Topics are gone: so are the offsets that were committed for them. */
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
    // Groups that have nothing else are not in the table before the transaction ends.
    open.forEach((groupId, doomed) -> drop(groupId, doomed, out));
  }

  /**
   * Offsets that are past their retention go, and then groups that hold nothing any more. What a
   * transaction is about to renew stays.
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
                "Deleted expired offsets; consumers of these partitions will start at auto.offset.reset. Raise offsets.retention.minutes to keep offsets longer group={} offsets={} retentionMs={} topics={}",
                entry.group.id(),
                expired.size(),
                settings.offsetsRetentionMs(),
                topics(expired));
            dropped.then(nowMs, next);
          },
          out);
    }
  }

  /** What follows once offsets are gone. */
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
                  "Deleted committed offsets because their topics were deleted group={} offsets={} topics={}",
                  groupId,
                  partitions.size(),
                  topics(partitions)),
          out);
    }
  }

  /** If the tombstones are not stored, the offsets stay until the next check. */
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
