package io.castellan.server.console.brokers;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.message.Metadata.Response.Broker;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ReplicationPlanTest {
  @Test
  void addsBrokersOfOtherRacksInTurnAndKeepsTheLeader() {
    List<Broker> brokers =
        List.of(broker(1, "a"), broker(2, "a"), broker(3, "b"), broker(4, "b"), broker(5, "c"));
    Map<Integer, Integer> added = new HashMap<>();

    assertEquals(List.of(2, 3, 5), ReplicationPlan.extend(List.of(2), brokers, added));
    assertEquals(List.of(2, 4, 5), ReplicationPlan.extend(List.of(2), brokers, added));
  }

  private static Broker broker(int id, String rack) {
    return new Broker(id, "host", 9092, rack);
  }
}
