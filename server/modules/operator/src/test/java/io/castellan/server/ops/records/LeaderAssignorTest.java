package io.castellan.server.ops.records;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.message.ConsumerProtocol.Subscription;
import io.castellan.kafka.protocol.message.ConsumerProtocol.TopicPartitions;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class LeaderAssignorTest {
  private final Map<String, Subscription> members =
      new TreeMap<>(
          Map.of(
              "a", member(List.of("t", "u"), List.of()),
              "b", member(List.of("t", "u"), List.of()),
              "c", member(List.of("t", "missing"), List.of())));

  @Test
  void rangeGivesEachMemberNeighbouringPartitionsOfItsTopics() {
    assertEquals("{a=[t-0, t-1, u-0], b=[t-2, t-3], c=[t-4]}", assign("range"));
  }

  @Test
  void roundRobinContinuesAcrossTopics() {
    assertEquals("{a=[t-0, t-3], b=[t-1, t-4, u-0], c=[t-2]}", assign("roundrobin"));
  }

  @Test
  void cooperativeMemberGivesAPartitionUpBeforeAnotherGetsIt() {
    members.put("b", member(List.of("t", "u"), List.of(0, 1, 2)));
    assertEquals("{a=[t-3], b=[t-1, t-4, u-0], c=[]}", assign("cooperative-sticky"));
    members.put("b", member(List.of("t", "u"), List.of(1, 4)));
    assertEquals("{a=[t-0, t-3], b=[t-1, t-4, u-0], c=[t-2]}", assign("cooperative-sticky"));
  }

  private String assign(String assignor) {
    return LeaderAssignor.assign(assignor, members, Map.of("t", 5, "u", 1, "missing", 0))
        .toString();
  }

  private static Subscription member(List<String> topics, List<Integer> owned) {
    return new Subscription(topics, null, List.of(new TopicPartitions("t", owned)), -1, null);
  }
}
