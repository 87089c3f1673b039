package io.castellan.server.kafka.group.share;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.group.base.TopicIdPartition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The assignor for share groups. Every partition gets a member and every member gets a partition;
 * with more members than partitions, partitions are shared. Sticky as far as balance allows, and
 * deterministic.
 */
final class Sharing {
  private final Map<String, Set<Uuid>> readers;
  private final Map<String, Set<TopicIdPartition>> shares = new TreeMap<>();
  private final Map<TopicIdPartition, Integer> readerCounts = new HashMap<>();

  private Sharing(Map<String, Set<Uuid>> readers) {
    this.readers = new TreeMap<>(readers);
    readers.keySet().forEach(memberId -> shares.put(memberId, new HashSet<>()));
  }

  /**
   * Computes the target assignment by member id.
   *
   * @param readers the subscribed topics of each member
   * @param before the previous target assignment
   * @param partitions all assignable partitions
   */
  static Map<String, Set<TopicIdPartition>> of(
      Map<String, Set<Uuid>> readers,
      Map<String, Set<TopicIdPartition>> before,
      Set<TopicIdPartition> partitions) {
    Sharing sharing = new Sharing(readers);
    Map<Uuid, List<TopicIdPartition>> topics = new TreeMap<>();
    for (TopicIdPartition partition : new TreeSet<>(partitions)) {
      topics.computeIfAbsent(partition.topicId(), id -> new ArrayList<>()).add(partition);
    }
    topics.forEach((topic, all) -> sharing.assign(topic, all, before));
    sharing.giveToTheIdle(topics);
    return sharing.shares;
  }

  private void assign(
      Uuid topic, List<TopicIdPartition> all, Map<String, Set<TopicIdPartition>> before) {
    List<String> members = new ArrayList<>();
    readers.forEach(
        (memberId, topics) -> {
          if (topics.contains(topic)) {
            members.add(memberId);
          }
        });
    if (members.isEmpty()) {
      return;
    }
    int perPartition = (members.size() + all.size() - 1) / all.size();
    int perMember = (all.size() * perPartition + members.size() - 1) / members.size();
    Map<String, Integer> taken = new HashMap<>();
    for (TopicIdPartition partition : all) {
      for (String memberId : members) {
        if (readerCounts.getOrDefault(partition, 0) < perPartition
            && taken.getOrDefault(memberId, 0) < perMember
            && before.getOrDefault(memberId, Set.of()).contains(partition)) {
          give(memberId, partition);
          taken.merge(memberId, 1, Integer::sum);
        }
      }
    }
    for (TopicIdPartition partition : all) {
      if (readerCounts.getOrDefault(partition, 0) == 0) {
        give(leastBusy(members, partition), partition);
      }
    }
  }

  private String leastBusy(List<String> members, TopicIdPartition partition) {
    String found = members.get(0);
    for (String memberId : members) {
      Set<TopicIdPartition> share = shares.getOrDefault(memberId, Set.of());
      if (!share.contains(partition)
          && share.size() < shares.getOrDefault(found, Set.of()).size()) {
        found = memberId;
      }
    }
    return found;
  }

  private void give(String memberId, TopicIdPartition partition) {
    if (shares.getOrDefault(memberId, new HashSet<>()).add(partition)) {
      readerCounts.merge(partition, 1, Integer::sum);
    }
  }

  /** Gives each member without partitions the subscribed partition that has the fewest members. */
  private void giveToTheIdle(Map<Uuid, List<TopicIdPartition>> topics) {
    shares.forEach(
        (memberId, share) -> {
          if (!share.isEmpty()) {
            return;
          }
          TopicIdPartition fewest = null;
          for (Uuid topic : new TreeSet<>(readers.getOrDefault(memberId, Set.of()))) {
            for (TopicIdPartition partition : topics.getOrDefault(topic, List.of())) {
              if (fewest == null
                  || readerCounts.getOrDefault(partition, 0)
                      < readerCounts.getOrDefault(fewest, 0)) {
                fewest = partition;
              }
            }
          }
          if (fewest != null) {
            give(memberId, fewest);
          }
        });
  }
}
