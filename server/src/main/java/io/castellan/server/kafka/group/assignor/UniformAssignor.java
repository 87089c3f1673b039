package io.castellan.server.kafka.group.assignor;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.group.base.TopicIdPartition;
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
public final class UniformAssignor implements Assignor {
  @Override
  public String name() {
    return "uniform";
  }

  @Override
  public Map<String, Set<TopicIdPartition>> assign(List<Subscriber> subscribers, Topics topics) {
    Scales scales = new Scales(subscribers);
    List<TopicIdPartition> free = keepWhatStands(scales, topics);
    int fairShare = scales.areAlike() ? partitionCount(topics) / Math.max(scales.count(), 1) : 0;
    free.forEach(partition -> give(partition, scales, topics, fairShare));
    // The first pass moves only partitions above the average load, so none has to be moved back.
    level(scales, topics, partitionCount(topics) / Math.max(scales.count(), 1) + 1);
    while (level(scales, topics, 0)) {
      // Each move reduces the imbalance, so the loop terminates.
    }
    return scales.result();
  }

  private static int partitionCount(Topics topics) {
    return topics.ids().stream().mapToInt(topics::partitionCount).sum();
  }

  /**
   * Keeps the current assignments that are still valid and returns the unassigned partitions, those
   * with the fewest subscribers first.
   */
  private static List<TopicIdPartition> keepWhatStands(Scales scales, Topics topics) {
    Set<TopicIdPartition> taken = new HashSet<>();
    for (Scales.Reader reader : scales.readers()) {
      for (TopicIdPartition partition : reader.member().has()) {
        boolean stands =
            reader.member().topics().contains(partition.topicId())
                && partition.partition() < topics.partitionCount(partition.topicId());
        if (stands && taken.add(partition)) {
          scales.add(reader, partition);
        }
      }
    }
    Map<Uuid, Integer> readerCounts = new HashMap<>();
    topics.ids().forEach(topic -> readerCounts.put(topic, scales.readerCount(topic)));
    List<Uuid> ordered = new ArrayList<>(topics.ids());
    ordered.sort(Comparator.comparing(topic -> readerCounts.getOrDefault(topic, 0)));
    List<TopicIdPartition> free = new ArrayList<>();
    for (Uuid topic : ordered) {
      for (int i = 0; i < topics.partitionCount(topic); i++) {
        TopicIdPartition partition = new TopicIdPartition(topic, i);
        if (!taken.contains(partition)) {
          free.add(partition);
        }
      }
    }
    return free;
  }

  private static void give(
      TopicIdPartition partition, Scales scales, Topics topics, int fairShare) {
    Scales.Reader lightest = scales.lightest(partition.topicId());
    if (lightest == null) {
      return; // the topic has no subscribers any more
    }
    Scales.Reader near =
        scales.lightest(
            partition.topicId(), topics.racks(partition.topicId(), partition.partition()));
    boolean fair = near != null && (near.load() <= lightest.load() || near.load() < fairShare);
    scales.add(near != null && fair ? near : lightest, partition);
  }

  /**
   * Moves partitions to members that have at least two fewer than the current owner.
   *
   * @param atLeast the load below which no member is reduced
   * @return whether any partition moved
   */
  private static boolean level(Scales scales, Topics topics, int atLeast) {
    boolean moved = false;
    int lowest = scales.lowestLoad();
    for (Scales.Reader reader : scales.heaviestFirst()) {
      if (reader.load() <= lowest + 1) {
        break;
      }
      for (TopicIdPartition partition : distantFirst(reader, topics)) {
        Scales.Reader lighter = scales.lightest(partition.topicId());
        if (lighter != null && reader.load() > atLeast && lighter.load() + 1 < reader.load()) {
          scales.remove(reader, partition);
          give(partition, scales, topics, 0);
          moved = true;
        }
      }
    }
    return moved;
  }

  private static List<TopicIdPartition> distantFirst(Scales.Reader reader, Topics topics) {
    String rack = reader.member().rack();
    return reader.has().stream()
        .sorted(
            Comparator.comparing(
                    (TopicIdPartition partition) ->
                        rack != null
                            && topics
                                .racks(partition.topicId(), partition.partition())
                                .contains(rack))
                .thenComparing(Comparator.reverseOrder()))
        .toList();
  }
}
