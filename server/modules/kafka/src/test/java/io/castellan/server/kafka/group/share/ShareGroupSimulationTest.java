package io.castellan.server.kafka.group.share;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.group.common.TopicIdPartition;
import io.castellan.testing.Seeds;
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
  private static final int SEEDS = Seeds.count(50);
  private static final int STEPS = 2_000;
  private static final int MAX_PARTITIONS = 8;

  static LongStream seeds() {
    return LongStream.range(0, SEEDS);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void shareConsumersNeverLoseProgressUnderRandomFaults(long seed) {
    ShareGroupSimulator simulator = new ShareGroupSimulator(seed);
    List<SimulatedShareConsumer> members = new ArrayList<>();
    int deletions = 0;
    for (int step = 0; step < STEPS; step++) {
      int roll = simulator.random.nextInt(400);
      if (roll < 3 && members.size() < 5) {
        members.add(new SimulatedShareConsumer(simulator, "m" + step));
      } else if (roll < 6 && !members.isEmpty()) {
        members.remove(simulator.random.nextInt(members.size())).leave();
      } else if (roll == 6 && !members.isEmpty()) {
        // Simulate a member that crashes without leaving the group.
        members.remove(simulator.random.nextInt(members.size()));
      } else if (roll == 7 && simulator.partitionCount() < MAX_PARTITIONS) {
        simulator.addPartition();
      } else if (roll < 20 && members.isEmpty()) {
        simulator.delete(error -> {
          if (error == ErrorCode.NONE) {
            simulator.shareCoordinator.checkNoStateRemains();
          }
        });
        deletions++;
      }
      members.forEach(SimulatedShareConsumer::step);
      simulator.step();
    }
    if (members.isEmpty()) {
      members.add(new SimulatedShareConsumer(simulator, "last"));
    }
    simulator.faultsDisabled = true;
    simulator.shareCoordinator.faultsDisabled = true;
    for (int step = 0; step < 20 * STEPS && !hasConverged(simulator, members); step++) {
      members.forEach(SimulatedShareConsumer::step);
      simulator.step();
    }
    assertTrue(
        hasConverged(simulator, members), () -> "group did not converge: " + members + simulator);
    assertTrue(seed > 0 || deletions > 0, "the simulation never attempted a group deletion");
  }

  /** Members join a coordinator that has loaded a corrupt log. */
  @ParameterizedTest
  @MethodSource("seeds")
  void coordinatorSurvivesCorruptGroupRecords(long seed) {
    ShareGroupSimulator simulator = new ShareGroupSimulator(seed);
    List<SimulatedShareConsumer> members = new ArrayList<>();
    for (int round = 0; round < 20; round++) {
      members.add(new SimulatedShareConsumer(simulator, "m" + round));
      for (int step = 0; step < 100; step++) {
        members.forEach(SimulatedShareConsumer::step);
        simulator.step();
      }
      if (members.size() > 3) {
        members.remove(0).leave();
      }
      if (round > 3) {
        simulator.corruptLog();
      }
    }
  }

  private static boolean hasConverged(
      ShareGroupSimulator simulator, List<SimulatedShareConsumer> members) {
    Set<TopicIdPartition> assigned = new HashSet<>();
    members.forEach(member -> assigned.addAll(member.assignedPartitions()));
    return simulator.isIdle()
        && assigned.size() == simulator.partitionCount()
        && members.stream().noneMatch(member -> member.assignedPartitions().isEmpty());
  }
}
