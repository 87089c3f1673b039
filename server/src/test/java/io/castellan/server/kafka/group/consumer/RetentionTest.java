package io.castellan.server.kafka.group.consumer;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests when the retention period of a consumer group's offsets starts. */
class RetentionTest {
  private static final int COMMITTED_MS = 5;

  private final GroupWorld world = new GroupWorld(1, GroupMutation.NONE);

  @Test
  void retentionStartsWhenLastMemberLeaves() {
    world.calm = true;
    SimulatedMember member = new SimulatedMember(world, "m", List.of("a"), "");
    while (member.reads().isEmpty()) {
      member.step();
      world.step();
    }
    assertEquals(-1, sinceMs("a"), "offsets of a subscribed topic do not expire");
    assertEquals(COMMITTED_MS, sinceMs("b"));

    long leftMs = world.nowMs;
    member.leave();
    while (!world.isQuiet()) {
      world.step();
    }
    assertTrue(requireNonNull(world.group()).isEmpty());
    assertTrue(sinceMs("a") >= leftMs);
    world.checkReplay();
  }

  private long sinceMs(String topic) {
    return requireNonNull(world.group()).retention().sinceMs(topic, COMMITTED_MS);
  }
}
