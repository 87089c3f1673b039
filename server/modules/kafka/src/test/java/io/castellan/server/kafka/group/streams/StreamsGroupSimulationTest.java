package io.castellan.server.kafka.group.streams;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.testing.Seeds;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Randomized simulation of a streams group. The coordinator fails over between any two appends,
 * appends fail or time out after succeeding, heartbeats and responses are lost or repeated, and
 * members join and time out.
 */
class StreamsGroupSimulationTest {
  private static final int SEEDS = Seeds.count(15);
  private static final int STEPS = 1_500;
  private static final int PARTITIONS = 4;

  static LongStream seeds() {
    return LongStream.range(0, SEEDS);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void tasksNeverHaveTwoOwnersAndAllGetAssigned(long seed) {
    runSimulation(seed, false);
  }

  @Test
  void simulationDetectsInjectedBugThatRespondsBeforeWriteCommits() {
    assertThrows(
        AssertionError.class,
        () -> {
          for (long seed = 0; seed < 100; seed++) {
            runSimulation(seed, true);
          }
        });
  }

  /** Members join a coordinator that has loaded a corrupt log. */
  @ParameterizedTest
  @MethodSource("seeds")
  void coordinatorSurvivesCorruptGroupRecords(long seed) {
    StreamsGroupSimulator simulator = new StreamsGroupSimulator(seed);
    simulator.setTopic("text", PARTITIONS);
    List<SimulatedStreamThread> threads = new ArrayList<>();
    for (int round = 0; round < 30; round++) {
      threads.add(new SimulatedStreamThread(simulator, "m" + round, "p" + round % 3));
      for (int step = 0; step < 60; step++) {
        threads.get(simulator.random.nextInt(threads.size())).step();
        simulator.commitAppend();
        simulator.advanceTime(simulator.random.nextInt(500));
        simulator.group().describe();
      }
      if (threads.size() > 3) {
        threads.remove(0); // the member crashes without leaving
      }
      if (round > 3) {
        simulator.corruptLog();
      }
    }
  }

  private static void runSimulation(long seed, boolean respondBeforeCommit) {
    StreamsGroupSimulator simulator = new StreamsGroupSimulator(seed);
    simulator.respondBeforeCommit = respondBeforeCommit;
    simulator.options =
        new EffectiveStreamsGroupConfig(
            45_000,
            5_000,
            100,
            60_000,
            10_000,
            simulator.random.nextInt(2) * 3_000,
            simulator.random.nextInt(2) * 1_000,
            simulator.random.nextInt(3),
            List.of());
    simulator.setTopic("text", PARTITIONS);
    List<SimulatedStreamThread> live = new ArrayList<>();
    int number = 0;
    for (int step = 0; step < STEPS; step++) {
      if (live.isEmpty() || (live.size() < 6 && simulator.random.nextInt(150) == 0)) {
        live.add(new SimulatedStreamThread(simulator, "m" + number, "p" + number++ % 3));
      }
      if (live.size() > 1 && simulator.random.nextInt(200) == 0) {
        // the member crashes without leaving
        live.remove(simulator.random.nextInt(live.size()));
      }
      live.get(simulator.random.nextInt(live.size())).step();
      step(simulator);
      checkSingleActiveOwner(live);
    }
    simulator.faultsDisabled = true;
    int stepsLeft = 20 * STEPS;
    while (stepsLeft-- > 0 && !hasConverged(simulator, live)) {
      live.forEach(SimulatedStreamThread::step);
      step(simulator);
    }
    assertTrue(
        stepsLeft > 0,
        () -> "group did not converge: " + simulator.group().stateAsString() + " " + live);
    assertEquals(2 * PARTITIONS, countActive(live));
  }

  private static void step(StreamsGroupSimulator simulator) {
    int roll = simulator.random.nextInt(100);
    if (roll < 60) {
      simulator.commitAppend();
    } else if (roll < 98 || simulator.faultsDisabled) {
      simulator.advanceTime(simulator.random.nextInt(500));
    } else {
      simulator.failOver();
    }
    simulator.assertOneOwner();
    simulator.assertReplayMatches();
  }

  /** Checks on the client side that no two threads run the same active task. */
  private static void checkSingleActiveOwner(List<SimulatedStreamThread> live) {
    Map<TaskId, SimulatedStreamThread> running = new HashMap<>();
    for (SimulatedStreamThread thread : live) {
      thread
          .ownedTasks()
          .forEach((task, role) -> {
            SimulatedStreamThread other =
                role == StreamsTaskRole.ACTIVE ? running.put(task, thread) : null;
            assertNull(other, () -> thread + " runs an active task that another thread also runs");
          });
    }
  }

  private static boolean hasConverged(
      StreamsGroupSimulator simulator, List<SimulatedStreamThread> live) {
    return simulator.group().stateAsString().equals("Stable")
        && simulator.group().members.rows().size() == live.size()
        && live.stream()
            .allMatch(thread ->
                simulator
                    .group()
                    .current(thread.memberId)
                    .assigned()
                    .keySet()
                    .equals(AssignedTask.setOf(thread.ownedTasks())));
  }

  private static long countActive(List<SimulatedStreamThread> live) {
    return live.stream()
        .flatMap(thread -> thread.ownedTasks().values().stream())
        .filter(StreamsTaskRole.ACTIVE::equals)
        .count();
  }
}
