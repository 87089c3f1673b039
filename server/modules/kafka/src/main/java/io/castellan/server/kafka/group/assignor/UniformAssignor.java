package io.castellan.server.kafka.group.assignor;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Balances partitions across members as evenly as their subscriptions allow, moving as few as
 * possible. A partition that needs a new owner goes to a member in a rack with a replica, if that
 * does not hurt balance.
 *
 * <p>For p partitions and m members with the same subscription it runs in O(p log m). Each
 * additional distinct subscription adds one lookup per partition.
 */
public final class UniformAssignor implements ServerSideAssignor {
  @Override
  public String name() {
    return "uniform";
  }

  @Override
  public Map<String, Set<TopicIdPartition>> assign(
      List<AssignorMemberSpec> subscribers, SubscribedTopicMetadata topics) {
    LeastLoadedMemberTracker loads = new LeastLoadedMemberTracker(subscribers);
    List<TopicIdPartition> unassigned = keepValidAssignments(loads, topics);
    int minQuota = loads.isHomogeneous() ? partitionCount(topics) / Math.max(loads.count(), 1) : 0;
    unassigned.forEach(partition -> assignPartition(partition, loads, topics, minQuota));
    // The first balancing pass takes partitions only from members above the average load. That
    // avoids moving a partition that a later pass would have to move back.
    balance(loads, topics, partitionCount(topics) / Math.max(loads.count(), 1) + 1);
    while (balance(loads, topics, 0)) {
      // The loop body is empty. Each balancing pass reduces the imbalance, so the loop terminates.
    }
    return loads.result();
  }

  private static int partitionCount(SubscribedTopicMetadata topics) {
    return topics.ids().stream().mapToInt(topics::partitionCount).sum();
  }

  /**
   * Keeps the current assignments that are still valid and returns the unassigned partitions, those
   * with the fewest subscribers first.
   */
  private static List<TopicIdPartition> keepValidAssignments(
      LeastLoadedMemberTracker loads, SubscribedTopicMetadata topics) {
    Set<TopicIdPartition> taken = new HashSet<>();
    for (LeastLoadedMemberTracker.MemberLoad memberLoad : loads.memberLoads()) {
      for (TopicIdPartition partition : memberLoad.member().currentAssignment()) {
        boolean isValid =
            memberLoad.member().topics().contains(partition.topicId())
                && partition.partition() < topics.partitionCount(partition.topicId());
        if (isValid && taken.add(partition)) {
          loads.add(memberLoad, partition);
        }
      }
    }
    Map<Uuid, Integer> subscriberCounts = new HashMap<>();
    topics.ids().forEach(topic -> subscriberCounts.put(topic, loads.subscriberCount(topic)));
    List<Uuid> ordered = new ArrayList<>(topics.ids());
    ordered.sort(Comparator.comparing(topic -> subscriberCounts.getOrDefault(topic, 0)));
    List<TopicIdPartition> unassigned = new ArrayList<>();
    for (Uuid topic : ordered) {
      for (int i = 0; i < topics.partitionCount(topic); i++) {
        TopicIdPartition partition = new TopicIdPartition(topic, i);
        if (!taken.contains(partition)) {
          unassigned.add(partition);
        }
      }
    }
    return unassigned;
  }

  private static void assignPartition(
      TopicIdPartition partition,
      LeastLoadedMemberTracker loads,
      SubscribedTopicMetadata topics,
      int minQuota) {
    LeastLoadedMemberTracker.MemberLoad leastLoaded = loads.leastLoaded(partition.topicId());
    if (leastLoaded == null) {
      // Leave the partition unassigned, because its topic has no subscribers any more.
      return;
    }
    LeastLoadedMemberTracker.MemberLoad rackLocal =
        loads.leastLoaded(
            partition.topicId(), topics.racks(partition.topicId(), partition.partition()));
    boolean keepsBalance =
        rackLocal != null
            && (rackLocal.load() <= leastLoaded.load() || rackLocal.load() < minQuota);
    loads.add(rackLocal != null && keepsBalance ? rackLocal : leastLoaded, partition);
  }

  /**
   * Moves each partition that it can from its owner to a member that has at least two partitions
   * fewer than that owner.
   *
   * @param minLoad partitions are taken only from members that have more than this many
   * @return whether any partition moved
   */
  private static boolean balance(
      LeastLoadedMemberTracker loads, SubscribedTopicMetadata topics, int minLoad) {
    boolean moved = false;
    int lowest = loads.lowestLoad();
    for (LeastLoadedMemberTracker.MemberLoad memberLoad : loads.mostLoadedFirst()) {
      if (memberLoad.load() <= lowest + 1) {
        break;
      }
      for (TopicIdPartition partition : remoteRacksFirst(memberLoad, topics)) {
        LeastLoadedMemberTracker.MemberLoad lessLoaded = loads.leastLoaded(partition.topicId());
        if (lessLoaded != null
            && memberLoad.load() > minLoad
            && lessLoaded.load() + 1 < memberLoad.load()) {
          loads.remove(memberLoad, partition);
          assignPartition(partition, loads, topics, 0);
          moved = true;
        }
      }
    }
    return moved;
  }

  private static List<TopicIdPartition> remoteRacksFirst(
      LeastLoadedMemberTracker.MemberLoad memberLoad, SubscribedTopicMetadata topics) {
    String rack = memberLoad.member().rack();
    return memberLoad.assigned().stream()
        .sorted(
            Comparator.comparing((TopicIdPartition partition) ->
                    rack != null
                        && topics.racks(partition.topicId(), partition.partition()).contains(rack))
                .thenComparing(Comparator.reverseOrder()))
        .toList();
  }
}
