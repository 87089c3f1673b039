package io.castellan.server.kafka.group.consumer;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Tests consumer groups whose assignment is delayed by missing metadata, the assignment interval or
 * slow regex resolution.
 */
class StartedCoordinatorTest {
  private final GroupWorld world = new GroupWorld(1, GroupMutation.NONE);

  private ConsumerGroup group() {
    return requireNonNull(world.group());
  }

  private SimulatedMember member(String id, List<String> topics, String regex) {
    world.calm = true;
    return new SimulatedMember(world, id, topics, regex);
  }

  private void settle(List<SimulatedMember> members) {
    members.forEach(SimulatedMember::step);
    while (!world.isQuiet() || !group().stateText().equals("Stable")) {
      members.forEach(SimulatedMember::step);
      world.step();
    }
  }

  @Test
  void doesNotRevokePartitionsBeforeMetadataArrives() {
    SimulatedMember first = member("m1", List.of("a"), "");
    SimulatedMember second = member("m2", List.of("a"), "");
    settle(List.of(first, second));
    SimulatedMember third = member("m3", List.of("a"), "");
    SimulatedMember fourth = member("m4", List.of("a"), "");
    third.step();
    world.pass(0);
    fourth.step(); // within the assignment interval, so no new assignment is computed
    world.pass(0);
    assertTrue(group().targets.isBehind());

    world.restartWithoutTopics();
    for (int i = 0; i < 50; i++) {
      world.pass(20);
    }
    assertFalse(group().tables.target("m1").isEmpty());
    assertFalse(group().tables.target("m2").isEmpty());

    world.learnTopics();
    settle(List.of(first, second, third, fourth));
    assertEquals(1, fourth.reads().size());
  }

  @Test
  void honorsConfiguredAssignmentInterval() {
    world.assignmentIntervalMs = 10_000;
    SimulatedMember first = member("m1", List.of("a"), "");
    SimulatedMember second = member("m2", List.of("a"), "");
    settle(List.of(first));
    long assignedMs = group().tables.targetEpoch.get().timeMs();

    settle(List.of(first, second));

    long againMs = group().tables.targetEpoch.get().timeMs();
    assertTrue(
        againMs - assignedMs >= 10_000, () -> "ms between assignments: " + (againMs - assignedMs));
    assertTrue(
        againMs - assignedMs < 11_000, () -> "ms between assignments: " + (againMs - assignedMs));
  }

  @Test
  void resolvesAllRegexesWhenResolutionsTimeOut() {
    List<SimulatedMember> members =
        List.of(
            member("m1", List.of(), "a"),
            member("m2", List.of(), "ab"),
            member("m3", List.of(), "abc"));
    settle(members);
    world.pass(20_000);
    world.searchLimit = 1;
    world.grow("c", 1);

    long untilMs = world.nowMs + 60_000; // well before the periodic regex refresh
    while (world.nowMs < untilMs) {
      members.forEach(SimulatedMember::step);
      world.step();
    }

    assertEquals(Set.of("a", "b", "c"), Set.copyOf(group().tables.topics()));
  }

  @Test
  void slowRegexDoesNotBlockOtherRegexes() {
    world.endless = "abc";
    SimulatedMember slow = member("m1", List.of(), "abc");
    SimulatedMember other = member("m2", List.of(), "b");
    step(List.of(slow), 5_000);

    step(List.of(slow, other), 5_000);
    assertEquals(Set.of("b"), Set.copyOf(group().tables.topics()));
    world.grow("c", 1);
    world.endless = "-";
    step(List.of(slow, other), 120_000);

    assertEquals(Set.of("a", "b", "c"), Set.copyOf(group().tables.topics()));
  }

  private void step(List<SimulatedMember> members, long forMs) {
    long untilMs = world.nowMs + forMs;
    while (world.nowMs < untilMs) {
      members.forEach(SimulatedMember::step);
      world.step();
    }
  }
}
