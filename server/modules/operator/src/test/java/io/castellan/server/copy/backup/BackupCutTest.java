package io.castellan.server.copy.backup;

import static io.castellan.server.copy.backup.BackupRig.DAY_MS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.copy.restore.PlannedRestore;
import io.castellan.server.copy.store.BackupManifest;
import io.castellan.testing.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Whatever was written before a restored position was committed is restored too. */
class BackupCutTest {
  private final BackupRig rig = new BackupRig();

  static IntStream seeds() {
    return IntStream.range(0, Seeds.count(4));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void busyApplicationsSkipNothing(int seed) throws Exception {
    var random = new Random(seed);
    var applications = new BusyApplications(rig, random, 1);
    rig.afterLook = () -> IntStream.range(0, random.nextInt(5)).forEach(i -> applications.step());
    rig.afterFetch = applications::step;
    int checked = 0;
    for (int night = 0; night < 8; night++) {
      rig.clock.advanceMs(DAY_MS);
      IntStream.range(0, 60).forEach(i -> applications.step());
      rig.topic("shipped").clean();
      rig.topic("import-offsets").clean();
      boolean isOneOff = night % 3 == 2;
      BackupManifest backup = isOneOff ? rig.backup("sales-1", "parcels") : rig.backup();
      assertEquals(List.of(), backup.differences());
      var plan = PlannedRestore.of(rig.store());
      assertEquals(List.of(), plan.doubts());
      applications.check(plan, rig.read(plan.reader()));
      checked += plan.offset("shop", BusyApplications.REPARTITION) > 0 ? 1 : 0;
    }
    assertTrue(checked > 4);
  }

  @Test
  void transactionThatDoesNotEndMakesItIncompleteAfterOneWait() throws Exception {
    SimulatedTopic table = rig.create("table", "compact");
    table.put(0, 3);
    table.put(0, 3);
    table.clean(); // Its holes call for a second cut.
    table.appendOpen(0, 1);
    table.put(0, 2);
    long beganAtMs = rig.clock.monotonicMs();
    assertTrue(rig.backup().problems().toString().contains("holds back offsets 6 to 8 of table-0"));
    assertTrue(rig.clock.monotonicMs() - beganAtMs < 700_000);
    assertEquals(6, rig.restore().range("table").to());
  }

  @Test
  void repartitionTopicEndsAtTheCutAlthoughItIsFollowed() throws Exception {
    SimulatedTopic shuffled = rig.create("app-repartition", "delete");
    SimulatedTopic output = rig.create("output", "delete");
    shuffled.put(0, 3);
    output.appendOpen(0, 1);
    rig.afterPause =
        () -> {
          shuffled.put(0, 1);
          if (shuffled.end() == 6) {
            output.settle(0, true);
          }
        };
    rig.backup();
    // The first fetch has waited once before the cut.
    assertEquals(4, rig.restore().range("app-repartition").to());
  }

  @Test
  void backupIsNotDatedBeforeItsGroups() throws Exception {
    rig.create("input", "delete").put(0, 1);
    List<Long> looksMs = new ArrayList<>();
    rig.afterLook =
        () -> {
          rig.clock.advanceMs(10);
          looksMs.add(rig.clock.wallClockMs());
        };
    long timeMs = rig.backup().timeMs();
    assertEquals(looksMs.get(1), timeMs); // It looks at the start, and then at the groups.
  }

  @Test
  void recordsThatAreAlwaysPurgedFirstAreNamed() throws Exception {
    SimulatedTopic shuffled = rig.create("app-repartition", "delete");
    rig.afterLook =
        () -> {
          shuffled.put(0, 2);
          shuffled.deleteBefore(shuffled.end() - 1);
        };
    assertEquals("cut:app-repartition", rig.backup().differences().get(0).name());
  }

  @Test
  void recordsThatAreDeletedAfterTheCutStay() throws Exception {
    SimulatedTopic jobs = rig.create("jobs", "delete");
    jobs.put(0, 5);
    rig.backup();
    rig.create("a-table", "compact").put(0, 1);
    rig.duringBackup(() -> jobs.deleteBefore(5));
    rig.backup();
    assertEquals(jobs.history, rig.restore().of("jobs"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"delete", "compact"})
  void outputTopicThatIsCreatedDuringTheCutIsInIt(String policy) throws Exception {
    rig.create("input", "delete").put(0, 3);
    rig.afterLook =
        () -> {
          rig.afterLook = () -> {};
          rig.create("output", policy).put(0, 3);
          rig.groups.put("app", Map.of("input", 3L));
        };
    assertEquals(List.of(), rig.backup().differences());
    assertEquals(3, PlannedRestore.of(rig.store()).offset("app", "input"));
    assertEquals(3, rig.restore().of("output").size());
  }

  @Test
  void oneOffBackupMovesNoPositionAheadOfTheOtherTopics() throws Exception {
    SimulatedTopic input = rig.create("input", "delete");
    SimulatedTopic output = rig.create("output", "delete");
    rig.create("app-offsets", "compact");
    for (long offset : List.of(2L, 4L)) {
      input.put(0, 2);
      output.put(0, 2);
      rig.groups.put("app", Map.of("input", offset));
      rig.skewMs = offset == 4 ? -400 * DAY_MS : 0;
      rig.backup(offset == 4 ? new String[] {"input"} : new String[0]);
    }
    rig.skewMs = 0;
    var plan = PlannedRestore.of(rig.store());
    assertEquals(List.of(2L, List.of()), List.of(plan.offset("app", "input"), plan.doubts()));
    assertTrue(plan.warnings().toString().contains("1 group, such as app, will repeat"));

    input.deleteBefore(3); // The earlier offset is no longer there.
    rig.backup("input");
    assertEquals(List.of("cut:output"), PlannedRestore.of(rig.store()).doubtNames());
    rig.backup();
    rig.backup("app-offsets");
    assertEquals(List.of(), PlannedRestore.of(rig.store()).doubts()); // The others are unchanged.
    output.put(0, 1);
    rig.backup("app-offsets");
    assertTrue(PlannedRestore.of(rig.store()).doubts().toString().contains("restore --backup 4"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void oneOffBackupMovesNoGroupAheadOfAnOutputThatNoBackupHasRead(boolean isRecreated)
      throws Exception {
    rig.create("input", "delete").put(0, 4);
    rig.create(isRecreated ? "output" : "idle", "delete").put(0, 2);
    rig.groups.put("app", Map.of("input", 2L));
    rig.backup();
    rig.create("output", "delete").put(0, 2);
    rig.groups.put("app", Map.of("input", 4L));
    rig.backup("input");
    rig.backup("input");
    var plan = PlannedRestore.of(rig.store());
    assertEquals(2, plan.offset("app", "input"));
    assertEquals(isRecreated, plan.topics().contains("output"));
    assertEquals(!isRecreated, plan.warnings().toString().contains("such as topic output"));

    rig.create("never-chosen", "delete").put(0, 2);
    rig.backup("input", "output", "idle");
    rig.topic("input").put(0, 1);
    rig.groups.put("app", Map.of("input", 5L));
    rig.backup("input");
    assertEquals(5, PlannedRestore.of(rig.store()).offset("app", "input"));
  }

  @Test
  void positionsOfAOneOffBackupAreKnownWithoutTheOptionAndAtAnEarlierTime() throws Exception {
    List<SimulatedTopic> topics =
        List.of(rig.create("output", "delete"), rig.create("progress", "delete"));
    topics.forEach(topic -> topic.put(0, 2));
    rig.hasPositions = "progress"::equals;
    rig.backup();
    rig.clock.advanceMs(DAY_MS);
    topics.forEach(topic -> topic.put(0, 2));
    long untilMs = rig.clock.wallClockMs() + 1;
    rig.clock.advanceMs(DAY_MS);
    rig.hasPositions = name -> false;
    rig.backup("progress");
    for (long each : List.of(Long.MAX_VALUE, untilMs)) {
      var plan = PlannedRestore.of(rig.store(), each, "");
      assertEquals(List.of("cut:output"), plan.doubtNames());
      assertTrue(plan.doubts().toString().contains("restore --backup 1"));
    }
  }

  @Test
  void newTopicThatIsPurgedDuringTheCutCallsForALaterOne() throws Exception {
    SimulatedTopic output = rig.create("output", "delete");
    long open = output.appendOpen(0, 1);
    rig.afterLook =
        () -> {
          rig.afterLook = () -> {};
          rig.create("app-repartition", "delete").put(0, 3);
        };
    rig.afterPause =
        () -> {
          output.settle(open, true);
          output.put(0, 3);
          rig.topic("app-repartition").deleteBefore(3);
        };
    assertEquals(List.of(), rig.backup().differences());
    assertEquals(output.history, rig.restore().of("output"));
  }
}
