package io.castellan.server.kafka.group.consumer;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests when the retention period of a consumer group's offsets starts. */
class ConsumerOffsetRetentionTest {
  private static final int COMMITTED_MS = 5;

  private final ConsumerGroupSimulator world =
      new ConsumerGroupSimulator(1, ConsumerGroupSimulationBug.NONE);

  @Test
  void retentionStartsWhenLastMemberLeaves() {
    world.faultsDisabled = true;
    SimulatedKip848Consumer member = new SimulatedKip848Consumer(world, "m", List.of("a"), "");
    while (member.ownedPartitions().isEmpty()) {
      member.step();
      world.step();
    }
    assertEquals(-1, retentionStartMs("a"), "offsets of a subscribed topic do not expire");
    assertEquals(COMMITTED_MS, retentionStartMs("b"));

    long leftMs = world.nowMs;
    member.leave();
    while (!world.isIdle()) {
      world.step();
    }
    assertTrue(requireNonNull(world.group()).isEmpty());
    assertTrue(retentionStartMs("a") >= leftMs);
    world.checkReplay();
  }

  private long retentionStartMs(String topic) {
    return requireNonNull(world.group()).retention().retentionStartMs(topic, COMMITTED_MS);
  }
}
