package io.castellan.server.copy.backup;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.TopicConfig;
import io.castellan.server.copy.TopicChoice;
import io.castellan.server.copy.core.OffsetRange;
import io.castellan.server.copy.core.TopicSpec;
import io.castellan.server.copy.restore.PlannedRestore;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Topics, and whole clusters, come and go while the timer keeps running. */
class TopicLifeTest {
  private final BackupRig rig = new BackupRig();

  @BeforeEach
  void create() {
    rig.create("orders", "delete").put(0, 12);
    rig.create("scratch", "delete").put(0, 12);
  }

  private void expectCompleteBackup(String... topics) throws Exception {
    assertEquals(List.of(), rig.backup().differences());
    var plan = PlannedRestore.of(rig.store());
    assertEquals(List.of(Set.of(topics), List.of()), List.of(plan.topics(), plan.doubts()));
    BackupRig.Restored restored = rig.read(plan.reader());
    assertEquals(List.of(), restored.differences());
    for (String name : topics) {
      assertEquals(rig.topic(name).history, restored.of(name));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void topicThatIsDeletedDuringABackupIsNoAlarm(boolean duringCut) throws Exception {
    if (duringCut) {
      rig.afterLook = () -> rig.topics.remove("scratch");
    } else {
      rig.duringBackup(() -> rig.topics.remove("scratch"));
    }
    expectCompleteBackup("orders");
    expectCompleteBackup("orders");
    assertTrue(
        BackupStatusTool.read(rig.store(), new TopicChoice(), rig.clock.wallClockMs(), 60_000)
            .ok());
  }

  @Test
  void deletedTopicIsOfferedUntilItsBackupsArePruned() throws Exception {
    rig.backup();
    SimulatedTopic gone = requireNonNull(rig.topics.remove("scratch"));
    for (int night = 0; night < 3; night++) {
      expectCompleteBackup("orders");
      assertEquals(gone.history, rig.restore().of("scratch"));
      rig.prune(3, 0);
    }
    assertEquals(Set.of("orders"), rig.backup().topics().keySet());
    rig.prune(1, 0);
    assertEquals(12, rig.memory.size("data/") / 1_074);
  }

  @Test
  void recreatedTopicIsCopiedAndTheRestoreNamesTheOldOne() throws Exception {
    rig.backup();
    rig.create("scratch", "delete").put(0, 20);
    expectCompleteBackup("orders", "scratch");
    assertTrue(PlannedRestore.of(rig.store()).warnings().toString().contains("--backup 1 has"));
    rig.afterLook =
        () -> {
          rig.afterLook = () -> {};
          rig.create("scratch", "delete").put(0, 3);
        };
    expectCompleteBackup("orders", "scratch");
  }

  @Test
  void forgetRefusesANameThatItDoesNotKnow() throws Exception {
    rig.backup();
    rig.topics.remove("scratch");
    rig.forgotten.add("scratch");
    rig.backup();
    assertEquals(Set.of("orders"), rig.backup().topics().keySet()); // It stayed in the timer.
    rig.forgotten.add("scrach");
    assertThrows(ConfigException.class, rig::backup);
  }

  @Test
  void rebuiltClusterIsBackedUpOnlyOnceItIsRestored() throws Exception {
    rig.backup();
    Map<String, SimulatedTopic> lost = Map.copyOf(rig.topics);
    rig.topics.clear();
    assertThrows(IOException.class, rig::backup);
    lost.keySet().forEach(name -> rig.create(name, "delete").put(0, 30)); // As clients do.
    assertThrows(IOException.class, rig::backup);
    rig.restoreTopic("orders", requireNonNull(lost.get("orders")), new OffsetRange(0, 12));
    assertThrows(IOException.class, rig::backup);
    assertEquals(List.of(1), rig.numbers());
    rig.restoreTopic("scratch", requireNonNull(lost.get("scratch")), new OffsetRange(0, 12))
        .put(0, 1);
    expectCompleteBackup("orders", "scratch");
    assertTrue(
        PlannedRestore.of(rig.store()).warnings().toString().contains("orders, scratch are new"));
  }

  @Test
  void deletingEveryTopicDisplacesNothing() throws Exception {
    rig.create("__consumer_offsets", "compact");
    rig.backup("orders", "scratch");
    rig.topics.keySet().removeIf(name -> !name.startsWith("__"));
    for (int night = 0; night < 3; night++) {
      rig.backup("orders", "scratch");
      rig.prune(1, 0);
    }
    assertEquals(List.of(1, 4), rig.numbers());
    assertEquals(List.of("backup:4"), PlannedRestore.of(rig.store()).doubtNames());
  }

  @Test
  void oneOffBackupOfARestoredClusterTakesNoTopicForDeleted() throws Exception {
    rig.backup();
    Map.copyOf(rig.topics)
        .forEach((name, old) -> rig.restoreTopic(name, old, new OffsetRange(0, 12)));
    rig.backup("orders");
    assertEquals(Set.of("orders", "scratch"), PlannedRestore.of(rig.store()).topics());
  }

  @Test
  void halfRestoredTopicDoesNotDisplaceItsBackup() throws Exception {
    rig.backup();
    SimulatedTopic old = rig.topic("scratch");
    SimulatedTopic half = rig.restoreTopic("scratch", old, new OffsetRange(0, 5));
    half.config.put(TopicConfig.COPY_KEY, TopicSpec.RESTORE_MARK + old.spec().origin());
    for (int night = 0; night < 3; night++) {
      assertEquals(List.of(), rig.backup().differences());
      rig.prune(1, 0);
    }
    assertEquals(old.history, rig.read(PlannedRestore.of(rig.store()).reader()).of("scratch"));
    half.config.remove(TopicConfig.COPY_KEY);
    expectCompleteBackup("orders", "scratch");
  }

  @Test
  void topicsThatHaveOutlivedAllTheirRecordsAreNotBackedUp() throws Exception {
    rig.backup();
    Map<String, SimulatedTopic> lost = Map.copyOf(rig.topics);
    lost.forEach(
        (name, old) -> rig.topics.put(name, new SimulatedTopic(name, old.id, "delete", rig.clock)));
    rig.topic("orders").put(0, 30);
    assertThrows(IOException.class, rig::backup);
    rig.topics.put("orders", requireNonNull(lost.get("orders")));
    assertEquals("records:scratch", rig.backup().differences().get(0).name());
    assertEquals(List.of(1, 2), rig.numbers());
  }

  @Test
  void archivedManifestsLetNoEmptyClusterThrough() throws Exception {
    rig.backup();
    rig.memory.archived.addAll(rig.memory.below("manifests/").keySet());
    rig.topics.clear();
    rig.create("orders", "delete");
    assertThrows(IOException.class, rig::backup);
    assertEquals(List.of(1), rig.numbers());
    var refusal = assertThrows(IOException.class, () -> PlannedRestore.of(rig.store()));
    assertTrue(refusal.toString().contains("Retrieve"));
  }
}
