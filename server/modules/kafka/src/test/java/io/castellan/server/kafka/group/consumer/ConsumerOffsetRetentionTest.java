package io.castellan.server.kafka.group.consumer;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests when the retention period of a consumer group's offsets starts. */
class ConsumerOffsetRetentionTest {
  private static final int COMMITTED_MS = 5;

  private final ConsumerGroupSimulator simulator =
      new ConsumerGroupSimulator(1, InjectedConsumerGroupBug.NONE);

  @Test
  void retentionStartsWhenLastMemberLeaves() {
    simulator.faultsDisabled = true;
    SimulatedKip848Consumer member = new SimulatedKip848Consumer(simulator, "m", List.of("a"), "");
    while (member.ownedPartitions().isEmpty()) {
      member.step();
      simulator.step();
    }
    assertEquals(-1, retentionStartMs("a"), "offsets of a subscribed topic do not expire");
    assertEquals(COMMITTED_MS, retentionStartMs("b"));

    long leftMs = simulator.nowMs;
    member.leave();
    while (!simulator.isIdle()) {
      simulator.step();
    }
    assertTrue(requireNonNull(simulator.group()).isEmpty());
    assertTrue(retentionStartMs("a") >= leftMs);
    simulator.checkReplay();
  }

  private long retentionStartMs(String topic) {
    return requireNonNull(simulator.group()).retention().retentionStartMs(topic, COMMITTED_MS);
  }
}
