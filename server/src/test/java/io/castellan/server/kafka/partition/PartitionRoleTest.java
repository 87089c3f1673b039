package io.castellan.server.kafka.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.TopicPartition;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class PartitionRoleTest {
  /** Adding replicas lag for the whole reassignment, which must not trigger an alert. */
  @Test
  void addingReplicasDoNotMakePartitionUnderReplicated() {
    assertEquals("in sync", tell(role(List.of(1, 2), List.of(1, 2), List.of(), List.of())));
    assertEquals("under", tell(role(List.of(1), List.of(1, 2), List.of(), List.of())));
    assertEquals(
        "in sync, moves", tell(role(List.of(1, 2), List.of(1, 2, 3), List.of(3), List.of(2))));
    assertEquals("under, moves", tell(role(List.of(1), List.of(1, 2, 3), List.of(3), List.of(2))));
    assertEquals("in sync, moves", tell(role(List.of(1, 2), List.of(1, 2), List.of(), List.of(2))));
  }

  private static String tell(PartitionRole role) {
    return (role.isUnderReplicated() ? "under" : "in sync")
        + (role.isReassigned() ? ", moves" : "");
  }

  private static PartitionRole role(
      List<Integer> isr, List<Integer> replicas, List<Integer> adding, List<Integer> removing) {
    return PartitionRole.of(
        new LeaderAndIsr(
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
