package io.castellan.server.kafka.group.assignor;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.group.base.TopicIdPartition;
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
 * partitions of each co-partitioned topic, but they need not be contiguous; see {@link RackDeal}.
 */
public final class RangeAssignor implements Assignor {
  private record Place(int lowestPartition, Subscriber member) {
    static Place of(Subscriber member) {
      int lowest = Integer.MAX_VALUE;
      for (TopicIdPartition partition : member.has()) {
        lowest = Math.min(lowest, partition.partition());
      }
      return new Place(lowest, member);
    }
  }

  /** Identifies co-partitioned topics, which are assigned together. */
  private record Likeness(int partitionCount, List<String> readerIds) {}

  @Override
  public String name() {
    return "range";
  }

  @Override
  public Map<String, Set<TopicIdPartition>> assign(List<Subscriber> subscribers, Topics topics) {
    Map<String, Set<TopicIdPartition>> assigned = new HashMap<>();
    Map<Uuid, List<Subscriber>> readers = new HashMap<>();
    Map<TopicIdPartition, String> owners = new HashMap<>();
    for (Subscriber member : inOrder(subscribers)) {
      assigned.put(member.memberId(), new HashSet<>());
      member.has().forEach(partition -> owners.put(partition, member.memberId()));
      for (Uuid topic : member.topics()) {
        readers.computeIfAbsent(topic, id -> new ArrayList<>()).add(member);
      }
    }
    for (List<Uuid> alike : alike(topics, readers)) {
      List<Subscriber> members = requireNonNull(readers.get(alike.get(0)));
      List<Set<String>> near = topics.nearestRacks(alike);
      List<String> dealt =
          RackDeal.makesADifference(members, near)
              ? new RackDeal(members, near).deal(ownerIds(alike, near.size(), owners))
              : runs(members, near.size());
      for (int number = 0; number < dealt.size(); number++) {
        for (Uuid topic : alike) {
          requireNonNull(assigned.get(dealt.get(number))).add(new TopicIdPartition(topic, number));
        }
      }
    }
    return assigned;
  }

  private static List<Subscriber> inOrder(List<Subscriber> subscribers) {
    return subscribers.stream()
        .map(Place::of)
        .sorted(
            Comparator.comparingInt(Place::lowestPartition)
                .thenComparing(place -> place.member.rank()))
        .map(Place::member)
        .toList();
  }

  /** Returns the subscribed topics, grouped by {@link Likeness}. */
  private static Collection<List<Uuid>> alike(Topics topics, Map<Uuid, List<Subscriber>> readers) {
    Map<Likeness, List<Uuid>> alike = new HashMap<>();
    for (Uuid topic : topics.ids()) {
      List<Subscriber> members = readers.get(topic);
      if (members != null) {
        List<String> ids = members.stream().map(Subscriber::memberId).toList();
        Likeness likeness = new Likeness(topics.partitionCount(topic), ids);
        alike.computeIfAbsent(likeness, same -> new ArrayList<>()).add(topic);
      }
    }
    return alike.values();
  }

  /**
   * Returns the current owner of each partition number. The first topic wins if the topics
   * disagree.
   */
  private static Map<Integer, String> ownerIds(
      List<Uuid> alike, int count, Map<TopicIdPartition, String> owners) {
    Map<Integer, String> ids = new HashMap<>();
    for (Uuid topic : alike) {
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
  private static List<String> runs(List<Subscriber> readers, int count) {
    List<String> dealt = new ArrayList<>(count);
    for (int i = 0; dealt.size() < count; i++) {
      int length = count / readers.size() + (i < count % readers.size() ? 1 : 0);
      dealt.addAll(Collections.nCopies(length, readers.get(i).memberId()));
    }
    return dealt;
  }
}
