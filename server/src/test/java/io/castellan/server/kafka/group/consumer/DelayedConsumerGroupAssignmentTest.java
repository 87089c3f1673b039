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
class DelayedConsumerGroupAssignmentTest {
  private final ConsumerGroupSimulator world =
      new ConsumerGroupSimulator(1, ConsumerGroupSimulationBug.NONE);

  private ConsumerGroup group() {
    return requireNonNull(world.group());
  }

  private SimulatedKip848Consumer member(String id, List<String> topics, String regex) {
    world.faultsDisabled = true;
    return new SimulatedKip848Consumer(world, id, topics, regex);
  }

  private void runUntilStable(List<SimulatedKip848Consumer> members) {
    members.forEach(SimulatedKip848Consumer::step);
    while (!world.isIdle() || !group().stateAsString().equals("Stable")) {
      members.forEach(SimulatedKip848Consumer::step);
      world.step();
    }
  }

  @Test
  void doesNotRevokePartitionsBeforeMetadataArrives() {
    SimulatedKip848Consumer first = member("m1", List.of("a"), "");
    SimulatedKip848Consumer second = member("m2", List.of("a"), "");
    runUntilStable(List.of(first, second));
    SimulatedKip848Consumer third = member("m3", List.of("a"), "");
    SimulatedKip848Consumer fourth = member("m4", List.of("a"), "");
    third.step();
    world.advanceTime(0);
    fourth.step(); // within the assignment interval, so no new assignment is computed
    world.advanceTime(0);
    assertTrue(group().targetAssigner.isStale());

    world.restartWithoutTopics();
    for (int i = 0; i < 50; i++) {
      world.advanceTime(20);
    }
    assertFalse(group().tables.target("m1").isEmpty());
    assertFalse(group().tables.target("m2").isEmpty());

    world.deliverMetadata();
    runUntilStable(List.of(first, second, third, fourth));
    assertEquals(1, fourth.ownedPartitions().size());
  }

  @Test
  void honorsConfiguredAssignmentInterval() {
    world.assignmentIntervalMs = 10_000;
    SimulatedKip848Consumer first = member("m1", List.of("a"), "");
    SimulatedKip848Consumer second = member("m2", List.of("a"), "");
    runUntilStable(List.of(first));
    long assignedMs = group().tables.targetEpoch.get().timeMs();

    runUntilStable(List.of(first, second));

    long reassignedMs = group().tables.targetEpoch.get().timeMs();
    assertTrue(
        reassignedMs - assignedMs >= 10_000,
        () -> "ms between assignments: " + (reassignedMs - assignedMs));
    assertTrue(
        reassignedMs - assignedMs < 11_000,
        () -> "ms between assignments: " + (reassignedMs - assignedMs));
  }

  @Test
  void resolvesAllRegexesWhenResolutionsTimeOut() {
    List<SimulatedKip848Consumer> members =
        List.of(
            member("m1", List.of(), "a"),
            member("m2", List.of(), "ab"),
            member("m3", List.of(), "abc"));
    runUntilStable(members);
    world.advanceTime(20_000);
    world.regexResolutionLimit = 1;
    world.setPartitionCount("c", 1);

    long untilMs = world.nowMs + 60_000; // well before the periodic regex refresh
    while (world.nowMs < untilMs) {
      members.forEach(SimulatedKip848Consumer::step);
      world.step();
    }

    assertEquals(Set.of("a", "b", "c"), Set.copyOf(group().tables.subscribedTopics()));
  }

  @Test
  void slowRegexDoesNotBlockOtherRegexes() {
    world.stuckRegex = "abc";
    SimulatedKip848Consumer slow = member("m1", List.of(), "abc");
    SimulatedKip848Consumer other = member("m2", List.of(), "b");
    step(List.of(slow), 5_000);

    step(List.of(slow, other), 5_000);
    assertEquals(Set.of("b"), Set.copyOf(group().tables.subscribedTopics()));
    world.setPartitionCount("c", 1);
    world.stuckRegex = "-";
    step(List.of(slow, other), 120_000);

    assertEquals(Set.of("a", "b", "c"), Set.copyOf(group().tables.subscribedTopics()));
  }

  private void step(List<SimulatedKip848Consumer> members, long forMs) {
    long untilMs = world.nowMs + forMs;
    while (world.nowMs < untilMs) {
      members.forEach(SimulatedKip848Consumer::step);
      world.step();
    }
  }
}
