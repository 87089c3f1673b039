package io.castellan.server.kafka.group.consumer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.kafka.group.common.Group;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import io.castellan.server.kafka.metadata.TopicImage;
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
  private static final int SEEDS = Integer.getInteger("castellan.seeds", 50);
  private static final int STEPS = 2_000;

  static LongStream seeds() {
    return LongStream.range(0, SEEDS);
  }

  /**
   * Returns the default seeds plus those in which an upgrade fails and the first write that repairs
   * the log also fails.
   */
  static LongStream mixedSeeds() {
    return LongStream.concat(seeds(), LongStream.of(108, 373, 805, 956)).distinct();
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void partitionsNeverHaveTwoOwnersAndAllGetAssigned(long seed) {
    runSimulation(seed, ConsumerGroupSimulationBug.NONE, false);
  }

  /** Members of both protocols join and leave, which upgrades and downgrades the group. */
  @ParameterizedTest
  @MethodSource("mixedSeeds")
  void partitionsNeverHaveTwoOwnersDuringProtocolMigration(long seed) {
    runSimulation(seed, ConsumerGroupSimulationBug.NONE, true);
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void simulationDetectsInjectedBug(ConsumerGroupSimulationBug mutation) {
    assertThrows(
        AssertionError.class,
        () -> {
          for (long seed = 0; seed < 100; seed++) {
            runSimulation(seed, mutation, false);
          }
        });
  }

  private static void runSimulation(long seed, ConsumerGroupSimulationBug mutation, boolean mixed) {
    ConsumerGroupSimulator world = new ConsumerGroupSimulator(seed, mutation);
    List<SimulatedGroupConsumer> members = new ArrayList<>();
    int number = 0;
    for (int step = 0; step < STEPS; step++) {
      int roll = world.random.nextInt(300);
      if (members.size() < 2 || (roll == 0 && members.size() < 6)) {
        String name = "m" + number++;
        members.add(
            mixed && world.random.nextInt(3) > 0
                ? new SimulatedClassicConsumer(world, name, seed % 2 == 1)
                : member(world, name));
      } else if (roll == 1) {
        members.remove(world.random.nextInt(members.size())).leave();
      } else if (roll == 2) {
        world.nowMs += ConsumerGroupSimulator.SESSION_MS / 2;
      } else if (roll < 20) {
        members.get(world.random.nextInt(members.size())).commit();
      }
      members.get(world.random.nextInt(members.size())).step();
      world.step();
      checkSingleOwnership(members);
      world.checkReplay();
    }
    world.faultsDisabled = true;
    for (int step = 0; step < 10 * STEPS && !hasConverged(world, members); step++) {
      members.forEach(SimulatedGroupConsumer::step);
      world.step();
      checkSingleOwnership(members);
    }
    assertTrue(hasConverged(world, members), () -> "group did not converge: " + members + world);
  }

  private static SimulatedGroupConsumer member(ConsumerGroupSimulator world, String id) {
    return switch (world.random.nextInt(4)) {
      case 0 -> new SimulatedKip848Consumer(world, id, List.of("a"), "");
      case 1 -> new SimulatedKip848Consumer(world, id, List.of(), "abc");
      default -> new SimulatedKip848Consumer(world, id, List.of("a", "b"), "");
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
      ConsumerGroupSimulator world, List<SimulatedGroupConsumer> members) {
    Group group = world.anyGroup();
    Set<String> topics = group == null ? null : group.subscribedTopics();
    if (!world.isIdle()
        || group == null
        || topics == null
        || !group.stateAsString().equals("Stable")) {
      return false;
    }
    Set<TopicIdPartition> wanted = new HashSet<>();
    for (String name : topics) {
      TopicImage topic = world.image().topic(name);
      if (topic != null) {
        topic
            .partitions()
            .forEach(p -> wanted.add(new TopicIdPartition(topic.id(), p.partition())));
      }
    }
    Set<TopicIdPartition> owned = new HashSet<>();
    members.forEach(member -> owned.addAll(member.ownedPartitions()));
    return owned.equals(wanted);
  }
}
