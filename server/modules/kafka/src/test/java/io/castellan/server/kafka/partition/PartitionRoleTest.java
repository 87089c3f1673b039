package io.castellan.server.kafka.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.common.TopicPartition;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class PartitionRoleTest {
  /**
   * A replica that a reassignment is adding is out of sync until it has caught up. That must not
   * trigger an under-replication alert.
   */
  @Test
  void addingReplicasDoNotMakePartitionUnderReplicated() {
    assertEquals("in sync", describe(role(List.of(1, 2), List.of(1, 2), List.of(), List.of())));
    assertEquals("under", describe(role(List.of(1), List.of(1, 2), List.of(), List.of())));
    assertEquals(
        "in sync, moves", describe(role(List.of(1, 2), List.of(1, 2, 3), List.of(3), List.of(2))));
    assertEquals(
        "under, moves", describe(role(List.of(1), List.of(1, 2, 3), List.of(3), List.of(2))));
    assertEquals(
        "in sync, moves", describe(role(List.of(1, 2), List.of(1, 2), List.of(), List.of(2))));
  }

  private static String describe(PartitionRole role) {
    return (role.isUnderReplicated() ? "under" : "in sync")
        + (role.isReassigning() ? ", moves" : "");
  }

  private static PartitionRole role(
      List<Integer> isr, List<Integer> replicas, List<Integer> adding, List<Integer> removing) {
    return PartitionRole.of(
        new LeaderAndIsrPartitionState(
            new TopicPartition("t", 0),
            Uuid.ZERO,
            1,
            5,
            isr,
            replicas,
            0,
            false,
            Map.of(),
            adding,
            removing),
        1);
  }
}
