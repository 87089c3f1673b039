package io.castellan.server.kafka.group.consumer;

import io.castellan.server.kafka.group.common.MemberAssignment;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Indexes over a consumer group's state, so that a heartbeat need not scan all members: partition
 * owners and subscription counts. Owned by its group.
 */
final class ConsumerGroupMemberIndex {
  private final Map<TopicIdPartition, String> partitionOwners = new HashMap<>();
  private final Map<String, Integer> topicCounts = new TreeMap<>();
  private final Map<String, Integer> regexCounts = new TreeMap<>();
  private final Map<String, Integer> assignorCounts = new TreeMap<>();
  private final Map<String, Integer> classicProtocolCounts = new HashMap<>();
  private int classicCount;

  void updateCounts(@Nullable ConsumerGroupMember member, int delta) {
    if (member == null) {
      return;
    }
    member.topics().forEach(topic -> add(topicCounts, topic, delta));
    if (!member.regex().isEmpty()) {
      add(regexCounts, member.regex(), delta);
    }
    if (member.assignor() != null) {
      add(assignorCounts, member.assignor(), delta);
    }
    if (member.classic() != null) {
      classicCount += delta;
      member.classic().protocolNames().forEach(name -> add(classicProtocolCounts, name, delta));
    }
  }

  private static void add(Map<String, Integer> counts, String name, int delta) {
    int count = counts.getOrDefault(name, 0) + delta;
    if (count == 0) {
      counts.remove(name);
    } else {
      counts.put(name, count);
    }
  }

  void onAssignmentChanged(
      String memberId,
      @Nullable MemberAssignment<TopicIdPartition> before,
      @Nullable MemberAssignment<TopicIdPartition> after) {
    if (before != null) {
      before.forEachHeld(partition -> partitionOwners.remove(partition, memberId));
    }
    if (after != null) {
      after.forEachHeld(partition -> partitionOwners.put(partition, memberId));
    }
  }

  /** Returns whether the partition is unowned or is held by the given member. */
  boolean isFree(TopicIdPartition partition, String forMember) {
    String owner = partitionOwners.get(partition);
    return owner == null || owner.equals(forMember);
  }

  /** Returns the subscribed topic names, sorted. */
  Set<String> topics() {
    return topicCounts.keySet();
  }

  /** Returns the subscribed regular expressions, sorted. */
  Set<String> regexes() {
    return regexCounts.keySet();
  }

  /** Returns the assignor that most members prefer; null if no member specifies one. */
  @Nullable String preferredAssignor() {
    String preferred = null;
    int votes = 0;
    for (Map.Entry<String, Integer> candidate : assignorCounts.entrySet()) {
      if (candidate.getValue() > votes) {
        preferred = candidate.getKey();
        votes = candidate.getValue();
      }
    }
    return preferred;
  }

  /** Returns the number of classic members that support a protocol. */
  int classicProtocolCount(String protocolName) {
    return classicProtocolCounts.getOrDefault(protocolName, 0);
  }

  /** Returns the number of members that use the classic protocol. */
  int classicCount() {
    return classicCount;
  }
}
