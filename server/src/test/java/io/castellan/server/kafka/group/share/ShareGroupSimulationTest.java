package io.castellan.server.kafka.group.share;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Randomized simulation of share groups. The coordinator fails over between any two appends, and
 * appends fail or time out after succeeding. Members join, leave and time out, and groups are
 * deleted and recreated. Share coordinator requests are lost, repeated and delayed. The invariants
 * are checked in {@link ShareGroupSimulator} and {@link SimulatedShareCoordinator}.
 */
class ShareGroupSimulationTest {
  private static final int SEEDS = Integer.getInteger("castellan.seeds", 50);
  private static final int STEPS = 2_000;
  private static final int MAX_PARTITIONS = 8;

  static LongStream seeds() {
    return LongStream.range(0, SEEDS);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void allPartitionsGetAssignedAndNoProgressIsLost(long seed) {
    ShareGroupSimulator world = new ShareGroupSimulator(seed);
    List<SimulatedShareConsumer> members = new ArrayList<>();
    int deletions = 0;
    for (int step = 0; step < STEPS; step++) {
      int roll = world.random.nextInt(400);
      if (roll < 3 && members.size() < 5) {
        members.add(new SimulatedShareConsumer(world, "m" + step));
      } else if (roll < 6 && !members.isEmpty()) {
        members.remove(world.random.nextInt(members.size())).leave();
      } else if (roll == 6 && !members.isEmpty()) {
        // the member crashes without leaving
        members.remove(world.random.nextInt(members.size()));
      } else if (roll == 7 && world.partitionCount() < MAX_PARTITIONS) {
        world.addPartition();
      } else if (roll < 20 && members.isEmpty()) {
        world.delete(
            error -> {
              if (error == ErrorCode.NONE) {
                world.states.checkNoStateRemains();
              }
            });
        deletions++;
      }
      members.forEach(SimulatedShareConsumer::step);
      world.step();
    }
    if (members.isEmpty()) {
      members.add(new SimulatedShareConsumer(world, "last"));
    }
    world.faultsDisabled = true;
    world.states.faultsDisabled = true;
    for (int step = 0; step < 20 * STEPS && !hasConverged(world, members); step++) {
      members.forEach(SimulatedShareConsumer::step);
      world.step();
    }
    assertTrue(hasConverged(world, members), () -> "group did not converge: " + members + world);
    assertTrue(seed > 0 || deletions > 0, "the simulation never attempted a group deletion");
  }

  /** Members join a coordinator that has loaded a corrupt log. */
  @ParameterizedTest
  @MethodSource("seeds")
  void coordinatorSurvivesCorruptGroupRecords(long seed) {
    ShareGroupSimulator world = new ShareGroupSimulator(seed);
    List<SimulatedShareConsumer> members = new ArrayList<>();
    for (int round = 0; round < 20; round++) {
      members.add(new SimulatedShareConsumer(world, "m" + round));
      for (int step = 0; step < 100; step++) {
        members.forEach(SimulatedShareConsumer::step);
        world.step();
      }
      if (members.size() > 3) {
        members.remove(0).leave();
      }
      if (round > 3) {
        world.corruptLog();
      }
    }
  }

  private static boolean hasConverged(
      ShareGroupSimulator world, List<SimulatedShareConsumer> members) {
    Set<TopicIdPartition> assigned = new HashSet<>();
    members.forEach(member -> assigned.addAll(member.assignedPartitions()));
    return world.isIdle()
        && assigned.size() == world.partitionCount()
        && members.stream().noneMatch(member -> member.assignedPartitions().isEmpty());
  }
}
