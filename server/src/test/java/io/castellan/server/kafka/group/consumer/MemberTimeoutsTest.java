package io.castellan.server.kafka.group.consumer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests the session and rebalance timeouts of consumer group members. */
class MemberTimeoutsTest {
  private static final ConsumerMemberAssignment REVOKING_ASSIGNMENT =
      new ConsumerMemberAssignment(
          2,
          1,
          ConsumerMemberState.UNREVOKED_PARTITIONS,
          Map.of(),
          Map.of(new TopicIdPartition(new Uuid(1, 2), 0), 1));

  @Test
  void restartsRebalanceTimeoutIfHeartbeatArrivesBeforeRemoval() {
    MemberTimeouts timeouts = new MemberTimeouts();
    timeouts.renewSession("m", 10_000);
    timeouts.onReconciled("m", ConsumerMemberAssignment.NONE, REVOKING_ASSIGNMENT, 100);
    assertEquals(List.of("m"), timeouts.pollExpired(100));

    timeouts.renewSession("m", 10_000);
    timeouts.onReconciled("m", REVOKING_ASSIGNMENT, REVOKING_ASSIGNMENT, 200);
    timeouts.onReconciled("m", REVOKING_ASSIGNMENT, REVOKING_ASSIGNMENT, 300);

    assertEquals(List.of("m"), timeouts.pollExpired(200));
  }
}
