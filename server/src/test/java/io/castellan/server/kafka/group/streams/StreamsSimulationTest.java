package io.castellan.server.kafka.group.streams;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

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
class StreamsSimulationTest {
  private static final int SEEDS = Integer.getInteger("castellan.seeds", 15);
  private static final int STEPS = 1_500;
  private static final int PARTITIONS = 4;

  static LongStream seeds() {
    return LongStream.range(0, SEEDS);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void tasksNeverHaveTwoOwnersAndAllGetAssigned(long seed) {
    live(seed, false);
  }

  @Test
  void simulationDetectsResponsesSentBeforeCommit() {
    assertThrows(
        AssertionError.class,
        () -> {
          for (long seed = 0; seed < 100; seed++) {
            live(seed, true);
          }
        });
  }

  /** Members join a coordinator that has loaded a corrupt log. */
  @ParameterizedTest
  @MethodSource("seeds")
  void coordinatorSurvivesCorruptGroupRecords(long seed) {
    StreamsWorld world = new StreamsWorld(seed);
    world.setTopic("text", PARTITIONS);
    List<SimulatedThread> threads = new ArrayList<>();
    for (int round = 0; round < 30; round++) {
      threads.add(new SimulatedThread(world, "m" + round, "p" + round % 3));
      for (int step = 0; step < 60; step++) {
        threads.get(world.random.nextInt(threads.size())).step();
        world.commitAppend();
        world.pass(world.random.nextInt(500));
        world.group().describe();
      }
      if (threads.size() > 3) {
        threads.remove(0); // the member crashes without leaving
      }
      if (round > 3) {
        world.damage();
      }
    }
  }

  private static void live(long seed, boolean hasty) {
    StreamsWorld world = new StreamsWorld(seed);
    world.hasty = hasty;
    world.settings =
        new StreamsSettings(
            45_000,
            5_000,
            100,
            60_000,
            10_000,
            world.random.nextInt(2) * 3_000,
            world.random.nextInt(2) * 1_000,
            world.random.nextInt(3),
            List.of());
    world.setTopic("text", PARTITIONS);
    List<SimulatedThread> live = new ArrayList<>();
    int number = 0;
    for (int step = 0; step < STEPS; step++) {
      if (live.isEmpty() || (live.size() < 6 && world.random.nextInt(150) == 0)) {
        live.add(new SimulatedThread(world, "m" + number, "p" + number++ % 3));
      }
      if (live.size() > 1 && world.random.nextInt(200) == 0) {
        // the member crashes without leaving
        live.remove(world.random.nextInt(live.size()));
      }
      live.get(world.random.nextInt(live.size())).step();
      step(world);
      checkRunning(live);
    }
    world.calm = true;
    int left = 20 * STEPS;
    while (left-- > 0 && !isSettled(world, live)) {
      live.forEach(SimulatedThread::step);
      step(world);
    }
    assertTrue(left > 0, () -> "group did not converge: " + world.group().stateText() + " " + live);
    assertEquals(2 * PARTITIONS, countActive(live));
  }

  private static void step(StreamsWorld world) {
    int what = world.random.nextInt(100);
    if (what < 60) {
      world.commitAppend();
    } else if (what < 98 || world.calm) {
      world.pass(world.random.nextInt(500));
    } else {
      world.failOver();
    }
    world.assertOneOwner();
    world.assertReplayGivesTheSame();
  }

  /** Checks on the client side that no two threads run the same active task. */
  private static void checkRunning(List<SimulatedThread> live) {
    Map<TaskId, SimulatedThread> running = new HashMap<>();
    for (SimulatedThread thread : live) {
      thread
          .has()
          .forEach(
              (task, role) -> {
                SimulatedThread other = role == Role.ACTIVE ? running.put(task, thread) : null;
                assertNull(
                    other, () -> thread + " runs an active task that another thread also runs");
              });
    }
  }

  private static boolean isSettled(StreamsWorld world, List<SimulatedThread> live) {
    return world.group().stateText().equals("Stable")
        && world.group().rows().members.rows().size() == live.size()
        && live.stream()
            .allMatch(
                thread -> {
                  Map<TaskId, Role> known = new HashMap<>();
                  world
                      .group()
                      .rows()
                      .progressOf(thread.memberId)
                      .held()
                      .forEach((task, hold) -> known.put(task, hold.role()));
                  return known.equals(thread.has());
                });
  }

  private static long countActive(List<SimulatedThread> live) {
    return live.stream()
        .flatMap(thread -> thread.has().values().stream())
        .filter(Role.ACTIVE::equals)
        .count();
  }
}
