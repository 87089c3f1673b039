package io.castellan.server.kafka.group.consumer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.group.base.TopicIdPartition;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests the session and rebalance timeouts of consumer group members. */
class PatienceTest {
  private static final CurrentAssignment GIVES_UP =
      new CurrentAssignment(
          2, 1, MemberState.REVOKING, Map.of(), Map.of(new TopicIdPartition(new Uuid(1, 2), 0), 1));

  @Test
  void restartsRebalanceTimeoutIfHeartbeatArrivesBeforeRemoval() {
    Patience patience = new Patience();
    patience.heardOf("m", 10_000);
    patience.stepped("m", CurrentAssignment.NONE, GIVES_UP, 100);
    assertEquals(List.of("m"), patience.takeDue(100));

    patience.heardOf("m", 10_000);
    patience.stepped("m", GIVES_UP, GIVES_UP, 200);
    patience.stepped("m", GIVES_UP, GIVES_UP, 300);

    assertEquals(List.of("m"), patience.takeDue(200));
  }
}
