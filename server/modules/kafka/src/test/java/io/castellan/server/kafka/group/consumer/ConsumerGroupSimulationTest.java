package io.castellan.server.kafka.group.consumer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.kafka.group.common.Group;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.testing.Seeds;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Randomized simulation of consumer groups. The coordinator fails over between any two appends,
 * appends fail or time out after succeeding, and heartbeats and responses are lost or repeated.
 * Members join, leave, commit offsets and time out, and topics gain partitions.
 */
class ConsumerGroupSimulationTest {
  private static final int SEEDS = Seeds.count(50);
  private static final int STEPS = 2_000;

  static LongStream seeds() {
    return LongStream.range(0, SEEDS);
  }

  /**
   * Returns the default random seeds, plus seeds that are known to trigger a rare double failure.
   * In that failure, the log write that upgrades a classic group fails, and the write that reverts
   * the upgrade fails too.
   */
  static LongStream mixedSeeds() {
    return LongStream.concat(seeds(), LongStream.of(108, 373, 805, 956)).distinct();
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void partitionsNeverHaveTwoOwnersAndAllGetAssigned(long seed) {
    runSimulation(seed, InjectedConsumerGroupBug.NONE, false);
  }

  /** Members of both protocols join and leave, which upgrades and downgrades the group. */
  @ParameterizedTest
  @MethodSource("mixedSeeds")
  void partitionsNeverHaveTwoOwnersDuringProtocolMigration(long seed) {
    runSimulation(seed, InjectedConsumerGroupBug.NONE, true);
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void simulationDetectsInjectedBug(InjectedConsumerGroupBug injectedBug) {
    assertThrows(
        AssertionError.class,
        () -> {
          for (long seed = 0; seed < 100; seed++) {
            runSimulation(seed, injectedBug, false);
          }
        });
  }

  private static void runSimulation(
      long seed, InjectedConsumerGroupBug injectedBug, boolean mixed) {
    ConsumerGroupSimulator simulator = new ConsumerGroupSimulator(seed, injectedBug);
    List<SimulatedGroupConsumer> members = new ArrayList<>();
    int number = 0;
    for (int step = 0; step < STEPS; step++) {
      int roll = simulator.random.nextInt(300);
      if (members.size() < 2 || (roll == 0 && members.size() < 6)) {
        String name = "m" + number++;
        members.add(
            mixed && simulator.random.nextInt(3) > 0
                ? new SimulatedClassicConsumer(simulator, name, seed % 2 == 1)
                : member(simulator, name));
      } else if (roll == 1) {
        members.remove(simulator.random.nextInt(members.size())).leave();
      } else if (roll == 2) {
        simulator.nowMs += ConsumerGroupSimulator.SESSION_MS / 2;
      } else if (roll < 20) {
        members.get(simulator.random.nextInt(members.size())).commit();
      }
      members.get(simulator.random.nextInt(members.size())).step();
      simulator.step();
      checkSingleOwnership(members);
      simulator.checkReplay();
    }
    simulator.faultsDisabled = true;
    for (int step = 0; step < 10 * STEPS && !hasConverged(simulator, members); step++) {
      members.forEach(SimulatedGroupConsumer::step);
      simulator.step();
      checkSingleOwnership(members);
    }
    assertTrue(
        hasConverged(simulator, members), () -> "group did not converge: " + members + simulator);
  }

  private static SimulatedGroupConsumer member(ConsumerGroupSimulator simulator, String id) {
    return switch (simulator.random.nextInt(4)) {
      case 0 -> new SimulatedKip848Consumer(simulator, id, List.of("a"), "");
      case 1 -> new SimulatedKip848Consumer(simulator, id, List.of(), "abc");
      default -> new SimulatedKip848Consumer(simulator, id, List.of("a", "b"), "");
    };
  }

  private static void checkSingleOwnership(List<SimulatedGroupConsumer> members) {
    Set<TopicIdPartition> owned = new HashSet<>();
    int count = 0;
    for (SimulatedGroupConsumer member : members) {
      member.checkSessionTimeout();
      owned.addAll(member.ownedPartitions());
      count += member.ownedPartitions().size();
    }
    assertEquals(owned.size(), count, () -> "a partition has two owners: " + members);
  }

  private static boolean hasConverged(
      ConsumerGroupSimulator simulator, List<SimulatedGroupConsumer> members) {
    Group group = simulator.anyGroup();
    Set<String> topics = group == null ? null : group.subscribedTopics();
    if (!simulator.isIdle()
        || group == null
        || topics == null
        || !group.stateAsString().equals("Stable")) {
      return false;
    }
    Set<TopicIdPartition> subscribedPartitions = new HashSet<>();
    for (String name : topics) {
      TopicImage topic = simulator.image().topic(name);
      if (topic != null) {
        topic
            .partitions()
            .forEach(
                p -> subscribedPartitions.add(new TopicIdPartition(topic.id(), p.partition())));
      }
    }
    Set<TopicIdPartition> owned = new HashSet<>();
    members.forEach(member -> owned.addAll(member.ownedPartitions()));
    return owned.equals(subscribedPartitions);
  }
}
