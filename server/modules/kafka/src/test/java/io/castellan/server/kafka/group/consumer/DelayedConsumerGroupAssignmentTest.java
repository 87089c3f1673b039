package io.castellan.server.kafka.group.consumer;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.kafka.metadata.ClusterImage;
import java.lang.ref.WeakReference;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Tests consumer groups whose assignment is delayed by missing metadata, the assignment interval or
 * slow regex resolution.
 */
class DelayedConsumerGroupAssignmentTest {
  private final ConsumerGroupSimulator simulator =
      new ConsumerGroupSimulator(1, InjectedConsumerGroupBug.NONE);

  private ConsumerGroup group() {
    return requireNonNull(simulator.group());
  }

  private SimulatedKip848Consumer member(String id, List<String> topics, String regex) {
    simulator.faultsDisabled = true;
    return new SimulatedKip848Consumer(simulator, id, topics, regex);
  }

  private void runUntilStable(List<SimulatedKip848Consumer> members) {
    members.forEach(SimulatedKip848Consumer::step);
    while (!simulator.isIdle() || !group().stateAsString().equals("Stable")) {
      members.forEach(SimulatedKip848Consumer::step);
      simulator.step();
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
    simulator.advanceTime(0);
    // This member joins within the assignment interval, so no new assignment is computed yet.
    fourth.step();
    simulator.advanceTime(0);
    assertTrue(group().isAssignmentStale());

    simulator.restartWithoutTopics();
    for (int i = 0; i < 50; i++) {
      simulator.advanceTime(20);
    }
    assertFalse(group().target("m1").isEmpty());
    assertFalse(group().target("m2").isEmpty());

    simulator.deliverMetadata();
    runUntilStable(List.of(first, second, third, fourth));
    assertEquals(1, fourth.ownedPartitions().size());
  }

  @Test
  void honorsConfiguredAssignmentInterval() {
    simulator.assignmentIntervalMs = 10_000;
    SimulatedKip848Consumer first = member("m1", List.of("a"), "");
    SimulatedKip848Consumer second = member("m2", List.of("a"), "");
    runUntilStable(List.of(first));
    long assignedMs = group().targetEpoch.get().timeMs();

    runUntilStable(List.of(first, second));

    long reassignedMs = group().targetEpoch.get().timeMs();
    assertTrue(
        reassignedMs - assignedMs >= 10_000,
        () -> "ms between assignments: " + (reassignedMs - assignedMs));
    assertTrue(
        reassignedMs - assignedMs < 11_000,
        () -> "ms between assignments: " + (reassignedMs - assignedMs));
  }

  @Test
  void allSubscribedRegexesAreEventuallyResolvedDespiteRepeatedTimeouts() {
    List<SimulatedKip848Consumer> members =
        List.of(
            member("m1", List.of(), "a"),
            member("m2", List.of(), "ab"),
            member("m3", List.of(), "abc"));
    runUntilStable(members);
    simulator.advanceTime(20_000);
    simulator.regexResolutionLimit = 1;
    simulator.setPartitionCount("c", 1);

    // Stop well before the periodic regex refresh, so that the test does not depend on it.
    long untilMs = simulator.nowMs + 60_000;
    while (simulator.nowMs < untilMs) {
      members.forEach(SimulatedKip848Consumer::step);
      simulator.step();
    }

    assertEquals(Set.of("a", "b", "c"), Set.copyOf(group().subscribedTopics()));
  }

  @Test
  void slowRegexDoesNotBlockOtherRegexes() {
    simulator.stuckRegex = "abc";
    SimulatedKip848Consumer slow = member("m1", List.of(), "abc");
    SimulatedKip848Consumer other = member("m2", List.of(), "b");
    runFor(List.of(slow), 5_000);

    runFor(List.of(slow, other), 5_000);
    assertEquals(Set.of("b"), Set.copyOf(group().subscribedTopics()));
    simulator.setPartitionCount("c", 1);
    simulator.stuckRegex = "-";
    runFor(List.of(slow, other), 120_000);

    assertEquals(Set.of("a", "b", "c"), Set.copyOf(group().subscribedTopics()));
  }

  @Test
  void emptyRegexGroupDoesNotKeepOldClusterImage() {
    runUntilStable(List.of(member("m1", List.of(), "a")));
    WeakReference<ClusterImage> old = new WeakReference<>(simulator.image());
    simulator.advanceTime(2 * ConsumerGroupSimulator.SESSION_MS);
    simulator.setPartitionCount("c", 1);

    System.gc();

    assertTrue(old.refersTo(null));
    assertTrue(group().isEmpty());
  }

  private void runFor(List<SimulatedKip848Consumer> members, long durationMs) {
    long untilMs = simulator.nowMs + durationMs;
    while (simulator.nowMs < untilMs) {
      members.forEach(SimulatedKip848Consumer::step);
      simulator.step();
    }
  }
}
