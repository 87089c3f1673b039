package io.castellan.server.kafka.group.consumer;

import io.castellan.server.kafka.group.base.TopicIdPartition;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Indexes derived from a consumer group's tables, so that a heartbeat need not scan all members:
 * partition owners, static members and subscription counts. Owned by its group.
 */
final class Roster {
  private final Map<TopicIdPartition, String> holders = new HashMap<>();
  private final Map<String, String> idsByInstance = new HashMap<>();
  private final Map<String, Integer> topics = new TreeMap<>();
  private final Map<String, Integer> regexes = new TreeMap<>();
  private final Map<String, Integer> assignors = new TreeMap<>();
  private final Map<String, Integer> strategies = new HashMap<>();
  private int classicCount;

  void onMember(String memberId, @Nullable MemberMetadata before, @Nullable MemberMetadata after) {
    if (before != null) {
      count(before, -1);
      if (before.instanceId() != null) {
        idsByInstance.remove(before.instanceId(), memberId);
      }
    }
    if (after != null) {
      count(after, 1);
      if (after.instanceId() != null) {
        idsByInstance.put(after.instanceId(), memberId);
      }
    }
  }

  private void count(MemberMetadata member, int by) {
    member.topics().forEach(topic -> add(topics, topic, by));
    if (!member.regex().isEmpty()) {
      add(regexes, member.regex(), by);
    }
    if (member.assignor() != null) {
      add(assignors, member.assignor(), by);
    }
    if (member.classic() != null) {
      classicCount += by;
      member.classic().strategies().forEach(name -> add(strategies, name, by));
    }
  }

  private static void add(Map<String, Integer> counts, String name, int by) {
    int count = counts.getOrDefault(name, 0) + by;
    if (count == 0) {
      counts.remove(name);
    } else {
      counts.put(name, count);
    }
  }

  void onCurrent(
      String memberId, @Nullable CurrentAssignment before, @Nullable CurrentAssignment after) {
    if (before != null) {
      before.has().keySet().forEach(partition -> holders.remove(partition, memberId));
      before.revoking().keySet().forEach(partition -> holders.remove(partition, memberId));
    }
    if (after != null) {
      after.has().keySet().forEach(partition -> holders.put(partition, memberId));
      after.revoking().keySet().forEach(partition -> holders.put(partition, memberId));
    }
  }

  /** Returns whether no other member holds the partition. */
  boolean isFree(TopicIdPartition partition, String forMember) {
    String holder = holders.get(partition);
    return holder == null || holder.equals(forMember);
  }

  /** Returns the member id of the static member with the instance id, or null. */
  @Nullable String memberOf(String instanceId) {
    return idsByInstance.get(instanceId);
  }

  /** Returns the subscribed topic names, sorted. */
  Set<String> topics() {
    return topics.keySet();
  }

  /** Returns the subscribed regular expressions, sorted. */
  Set<String> regexes() {
    return regexes.keySet();
  }

  /** Returns the assignor that most members prefer; null if no member specifies one. */
  @Nullable String favouriteAssignor() {
    String favourite = null;
    int votes = 0;
    for (Map.Entry<String, Integer> candidate : assignors.entrySet()) {
      if (candidate.getValue() > votes) {
        favourite = candidate.getKey();
        votes = candidate.getValue();
      }
    }
    return favourite;
  }

  /** Returns the number of classic members that support a protocol. */
  int countOf(String strategy) {
    return strategies.getOrDefault(strategy, 0);
  }

  /** Returns the number of members that use the classic protocol. */
  int classicCount() {
    return classicCount;
  }
}
