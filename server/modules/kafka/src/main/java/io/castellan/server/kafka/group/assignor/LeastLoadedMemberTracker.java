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
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the number of partitions per member during one assignment, so that the least loaded member
 * is found quickly. Members with the same subscription share one sorted set.
 */
final class LeastLoadedMemberTracker {
  private static final Comparator<MemberLoad> BY_LOAD =
      Comparator.comparingInt(MemberLoad::load).thenComparingInt(memberLoad -> memberLoad.index);

  private final List<MemberLoad> memberLoads = new ArrayList<>();
  private final Map<Uuid, List<SubscriptionGroup>> groupsByTopic = new HashMap<>();
  private final int subscriptionGroupCount;

  /** A member and the partitions assigned to it so far. */
  static final class MemberLoad {
    private final AssignorMemberSpec member;
    private final int index;
    private final SubscriptionGroup subscriptionGroup;
    private final Set<TopicIdPartition> assigned = new HashSet<>();

    private MemberLoad(AssignorMemberSpec member, int index, SubscriptionGroup subscriptionGroup) {
      this.member = member;
      this.index = index;
      this.subscriptionGroup = subscriptionGroup;
    }

    AssignorMemberSpec member() {
      return member;
    }

    int load() {
      return assigned.size();
    }

    Set<TopicIdPartition> assigned() {
      return assigned;
    }
  }

  /** The members that have the same subscription. */
  private static final class SubscriptionGroup {
    private final TreeSet<MemberLoad> all = new TreeSet<>(BY_LOAD);
    private final Map<String, TreeSet<MemberLoad>> byRack = new HashMap<>();

    void add(MemberLoad memberLoad) {
      all.add(memberLoad);
      String rack = memberLoad.member.rack();
      if (rack != null) {
        byRack.computeIfAbsent(rack, name -> new TreeSet<>(BY_LOAD)).add(memberLoad);
      }
    }

    void remove(MemberLoad memberLoad) {
      all.remove(memberLoad);
      String rack = memberLoad.member.rack();
      TreeSet<MemberLoad> sameRack = rack == null ? null : byRack.get(rack);
      if (sameRack != null) {
        sameRack.remove(memberLoad);
      }
    }
  }

  LeastLoadedMemberTracker(List<AssignorMemberSpec> subscribers) {
    Map<Set<Uuid>, SubscriptionGroup> bySubscription = new HashMap<>();
    List<AssignorMemberSpec> ordered = new ArrayList<>(subscribers);
    ordered.sort(Comparator.comparing(AssignorMemberSpec::sortKey));
    for (AssignorMemberSpec member : ordered) {
      SubscriptionGroup subscriptionGroup = bySubscription.get(member.topics());
      if (subscriptionGroup == null) {
        subscriptionGroup = new SubscriptionGroup();
        bySubscription.put(member.topics(), subscriptionGroup);
        for (Uuid topic : member.topics()) {
          groupsByTopic.computeIfAbsent(topic, id -> new ArrayList<>()).add(subscriptionGroup);
        }
      }
      MemberLoad memberLoad = new MemberLoad(member, memberLoads.size(), subscriptionGroup);
      memberLoads.add(memberLoad);
      subscriptionGroup.add(memberLoad);
    }
    this.subscriptionGroupCount = bySubscription.size();
  }

  List<MemberLoad> memberLoads() {
    return memberLoads;
  }

  int count() {
    return memberLoads.size();
  }

  /** Returns whether all members subscribe to the same topics. */
  boolean isHomogeneous() {
    return subscriptionGroupCount == 1;
  }

  int subscriberCount(Uuid topic) {
    return groupsByTopic.getOrDefault(topic, List.of()).stream()
        .mapToInt(subscriptionGroup -> subscriptionGroup.all.size())
        .sum();
  }

  void add(MemberLoad memberLoad, TopicIdPartition partition) {
    memberLoad.subscriptionGroup.remove(memberLoad);
    memberLoad.assigned.add(partition);
    memberLoad.subscriptionGroup.add(memberLoad);
  }

  void remove(MemberLoad memberLoad, TopicIdPartition partition) {
    memberLoad.subscriptionGroup.remove(memberLoad);
    memberLoad.assigned.remove(partition);
    memberLoad.subscriptionGroup.add(memberLoad);
  }

  /** Returns the least loaded subscriber of a topic, or null if it has no subscribers. */
  @Nullable MemberLoad leastLoaded(Uuid topic) {
    MemberLoad best = null;
    for (SubscriptionGroup subscriptionGroup : groupsByTopic.getOrDefault(topic, List.of())) {
      best = lessLoaded(best, subscriptionGroup.all);
    }
    return best;
  }

  /** Returns the least loaded subscriber of a topic in one of the given racks, or null. */
  @Nullable MemberLoad leastLoaded(Uuid topic, Set<String> racks) {
    MemberLoad best = null;
    for (String rack : racks) {
      for (SubscriptionGroup subscriptionGroup : groupsByTopic.getOrDefault(topic, List.of())) {
        best = lessLoaded(best, subscriptionGroup.byRack.get(rack));
      }
    }
    return best;
  }

  private static @Nullable MemberLoad lessLoaded(
      @Nullable MemberLoad best, @Nullable SortedSet<MemberLoad> others) {
    if (others == null || others.isEmpty()) {
      return best;
    }
    MemberLoad first = others.first();
    return best == null || BY_LOAD.compare(first, best) < 0 ? first : best;
  }

  int lowestLoad() {
    return memberLoads.stream().mapToInt(MemberLoad::load).min().orElse(0);
  }

  /**
   * Returns a copy of the member list, sorted by descending number of assigned partitions. The copy
   * is not re-sorted when partitions move later.
   */
  List<MemberLoad> mostLoadedFirst() {
    List<MemberLoad> ordered = new ArrayList<>(memberLoads);
    ordered.sort(BY_LOAD.reversed());
    return ordered;
  }

  Map<String, Set<TopicIdPartition>> result() {
    Map<String, Set<TopicIdPartition>> result = new HashMap<>();
    memberLoads.forEach(
        memberLoad -> result.put(memberLoad.member.memberId(), memberLoad.assigned));
    return result;
  }
}
