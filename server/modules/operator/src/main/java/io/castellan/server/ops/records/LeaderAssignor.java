package io.castellan.server.ops.records;

import io.castellan.kafka.protocol.message.ConsumerProtocol.Subscription;
import io.castellan.server.kafkaclient.PartitionId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/** Divides the partitions when a command is its group's leader, by the assignor of the group. */
final class LeaderAssignor {
  private static final String RANGE = "range";
  private static final String COOPERATIVE = "cooperative-sticky";

  /**
   * The names in the clients of Java, librdkafka and franz-go. A member needs one in common with
   * all others. The sticky ones get a round robin, which is as even but moves more partitions.
   */
  static final List<String> NAMES = List.of(RANGE, "roundrobin", COOPERATIVE, "sticky");

  private LeaderAssignor() {}

  /**
   * Returns the partitions of each member.
   *
   * @param members by id, in an order that is the same in the next rebalance
   * @param counts the number of partitions of each topic
   */
  static Map<String, List<PartitionId>> assign(
      String assignor, Map<String, Subscription> members, Map<String, Integer> counts) {
    Map<String, List<PartitionId>> assigned = new LinkedHashMap<>();
    Map<PartitionId, String> owners = new HashMap<>();
    members.forEach((member, subscription) -> {
      assigned.put(member, new ArrayList<>());
      for (var owned : subscription.ownedPartitions()) {
        owned
            .partitions()
            .forEach(index -> owners.put(new PartitionId(owned.topic(), index), member));
      }
    });
    int turn = 0;
    for (var topic : new TreeMap<>(counts).entrySet()) {
      List<String> readers =
          members.entrySet().stream()
              .filter(member -> member.getValue().topics().contains(topic.getKey()))
              .map(Map.Entry::getKey)
              .toList();
      for (int index = 0; index < topic.getValue() && !readers.isEmpty(); index++) {
        var id = new PartitionId(topic.getKey(), index);
        String reader =
            readers.get(
                assignor.equals(RANGE)
                    ? range(index, topic.getValue(), readers.size())
                    : turn++ % readers.size());
        // KIP-429: a partition moves only after its owner has given it up and joined again.
        if (!assignor.equals(COOPERATIVE) || owners.getOrDefault(id, reader).equals(reader)) {
          Objects.requireNonNull(assigned.get(reader)).add(id);
        }
      }
    }
    return assigned;
  }

  /** The first members get one more partition than the others. */
  private static int range(int index, int partitions, int readers) {
    int each = partitions / readers;
    int larger = partitions % readers;
    return index < larger * (each + 1) ? index / (each + 1) : (index - larger) / each;
  }
}
