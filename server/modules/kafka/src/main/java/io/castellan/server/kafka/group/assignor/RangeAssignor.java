package io.castellan.server.kafka.group.assignor;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Gives each member a contiguous range of partitions of every topic. Topics with the same
 * subscribers and partition count get the same ranges, so co-partitioned topics can be joined
 * within one member.
 *
 * <p>Members are ordered by their current assignment, with new members last, so a range usually
 * shifts at its ends instead of moving as a whole.
 *
 * <p>When rack locality matters, a member gets the same number of partitions, and the same
 * partitions of each co-partitioned topic, but they need not be contiguous; see {@link
 * RackAwareRangeBuilder}.
 */
public final class RangeAssignor implements ServerSideAssignor {
  private record MemberPosition(int lowestPartition, AssignorMemberSpec member) {
    static MemberPosition of(AssignorMemberSpec member) {
      int lowest = Integer.MAX_VALUE;
      for (TopicIdPartition partition : member.currentAssignment()) {
        lowest = Math.min(lowest, partition.partition());
      }
      return new MemberPosition(lowest, member);
    }
  }

  /** Identifies co-partitioned topics, which are assigned together. */
  private record CopartitionKey(int partitionCount, List<String> memberIds) {}

  @Override
  public String name() {
    return "range";
  }

  @Override
  public Map<String, Set<TopicIdPartition>> assign(
      List<AssignorMemberSpec> subscribers, SubscribedTopicMetadata topics) {
    Map<String, Set<TopicIdPartition>> assigned = new HashMap<>();
    Map<Uuid, List<AssignorMemberSpec>> subscribersOfTopic = new HashMap<>();
    Map<TopicIdPartition, String> owners = new HashMap<>();
    for (AssignorMemberSpec member : sortByCurrentAssignment(subscribers)) {
      assigned.put(member.memberId(), new HashSet<>());
      member.currentAssignment().forEach(partition -> owners.put(partition, member.memberId()));
      for (Uuid topic : member.topics()) {
        subscribersOfTopic.computeIfAbsent(topic, id -> new ArrayList<>()).add(member);
      }
    }
    for (List<Uuid> copartitioned : groupCopartitionedTopics(topics, subscribersOfTopic)) {
      List<AssignorMemberSpec> members =
          requireNonNull(subscribersOfTopic.get(copartitioned.get(0)));
      List<Set<String>> preferredRacks = topics.preferredRacks(copartitioned);
      List<String> assignees =
          RackAwareRangeBuilder.isRackAwarenessUseful(members, preferredRacks)
              ? new RackAwareRangeBuilder(members, preferredRacks)
                  .build(ownerIds(copartitioned, preferredRacks.size(), owners))
              : contiguousRanges(members, preferredRacks.size());
      for (int number = 0; number < assignees.size(); number++) {
        for (Uuid topic : copartitioned) {
          requireNonNull(assigned.get(assignees.get(number)))
              .add(new TopicIdPartition(topic, number));
        }
      }
    }
    return assigned;
  }

  private static List<AssignorMemberSpec> sortByCurrentAssignment(
      List<AssignorMemberSpec> subscribers) {
    return subscribers.stream()
        .map(MemberPosition::of)
        .sorted(
            Comparator.comparingInt(MemberPosition::lowestPartition)
                .thenComparing(position -> position.member.sortKey()))
        .map(MemberPosition::member)
        .toList();
  }

  /**
   * Groups the subscribed topics that have the same partition count and the same subscribers; see
   * {@link CopartitionKey}.
   */
  private static Collection<List<Uuid>> groupCopartitionedTopics(
      SubscribedTopicMetadata topics, Map<Uuid, List<AssignorMemberSpec>> subscribersOfTopic) {
    Map<CopartitionKey, List<Uuid>> copartitioned = new HashMap<>();
    for (Uuid topic : topics.ids()) {
      List<AssignorMemberSpec> members = subscribersOfTopic.get(topic);
      if (members != null) {
        List<String> ids = members.stream().map(AssignorMemberSpec::memberId).toList();
        CopartitionKey key = new CopartitionKey(topics.partitionCount(topic), ids);
        copartitioned.computeIfAbsent(key, same -> new ArrayList<>()).add(topic);
      }
    }
    return copartitioned.values();
  }

  /**
   * Returns the current owner of each partition number of the co-partitioned topics. If partition N
   * has different owners in different topics, its owner in the first topic is used.
   */
  private static Map<Integer, String> ownerIds(
      List<Uuid> copartitioned, int count, Map<TopicIdPartition, String> owners) {
    Map<Integer, String> ids = new HashMap<>();
    for (Uuid topic : copartitioned) {
      for (int number = 0; number < count; number++) {
        String owner = owners.get(new TopicIdPartition(topic, number));
        if (owner != null) {
          ids.putIfAbsent(number, owner);
        }
      }
    }
    return ids;
  }

  /** Returns the assigned member id for each partition number, in contiguous ranges. */
  private static List<String> contiguousRanges(
      List<AssignorMemberSpec> subscribersOfTopic, int count) {
    List<String> assignees = new ArrayList<>(count);
    for (int i = 0; assignees.size() < count; i++) {
      int length =
          count / subscribersOfTopic.size() + (i < count % subscribersOfTopic.size() ? 1 : 0);
      assignees.addAll(Collections.nCopies(length, subscribersOfTopic.get(i).memberId()));
    }
    return assignees;
  }
}
