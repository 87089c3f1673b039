package io.castellan.server.copy.backup;

import static io.castellan.server.copy.backup.BackupRig.DAY_MS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Each way in which the cleaner can falsify the backup of a table with 40 keys. */
class CompactedBackupTest {
  private final BackupRig rig = new BackupRig();
  private final SimulatedTopic table = rig.create("t", "compact");

  @BeforeEach
  void fill() {
    table.put(0, 40);
  }

  private void expectExactBackup(int keys) throws Exception {
    assertEquals(List.of(), rig.backup().differences());
    BackupRig.Restored restored = rig.restore();
    assertEquals(List.of(), restored.differences());
    assertEquals(table.table(restored.range("t")), SimulatedTopic.table(restored.of("t")));
    assertEquals(keys, SimulatedTopic.table(restored.of("t")).size());
  }

  private void deleteWithoutTrace(int key, long afterMs) {
    table.append(key, 0);
    table.put(39, 40);
    table.put(39, 40);
    table.clean();
    rig.clock.advanceMs(afterMs);
    table.clean();
  }

  private void rewrite() {
    table.put(0, 40);
    table.clean();
  }

  @Test
  void progressIsNeverAheadOfTheOutput() throws Exception {
    List<String> names = List.of("connect-offsets", "changelog", "output");
    for (String name : names) {
      rig.create(name, name.equals("output") ? "delete" : "compact").put(0, 20);
      rig.topic(name).put(0, 20);
    }
    rig.topic("connect-offsets").clean();
    rig.topic("changelog").clean();
    rig.afterFetch = () -> names.forEach(name -> rig.topic(name).put(0, 1));
    rig.backup();
    List<Long> ends = names.stream().map(rig.restore()::range).map(range -> range.to()).toList();
    assertEquals(ends.stream().sorted().toList(), ends);
  }

  @Test
  void cleanerDuringTheBackup() throws Exception {
    rig.duringBackup(this::rewrite);
    expectExactBackup(40);
  }

  @Test
  void tombstoneRemovedDuringTheBackupAfterAChangeOfConfig() throws Exception {
    table.config.put("cleanup.policy", "delete");
    rig.duringBackup(() -> {
      table.config.putAll(Map.of("cleanup.policy", "compact", "delete.retention.ms", "10"));
      deleteWithoutTrace(0, 11);
    });
    expectExactBackup(39);
  }

  @Test
  void tombstoneRemovedBetweenBackupsWhateverTheConfigSaysLater() throws Exception {
    rig.backup();
    table.config.put("delete.retention.ms", "0");
    deleteWithoutTrace(0, 1);
    table.config.put("delete.retention.ms", "86400000");
    expectExactBackup(39);
  }

  @Test
  void tombstoneRemovedAfterAKillAtAnyStep() throws Exception {
    rig.sizes = new BackupWriter.Sizes(6_000, 6_000);
    rig.backup();
    boolean wasKilled = true;
    for (int step = 0; wasKilled; step += 2) {
      table.put(40, 41);
      table.put(30, 40);
      table.put(30, 40);
      table.clean();
      wasKilled = rig.memory.kills(step, rig::backup);
      deleteWithoutTrace(40, 2 * DAY_MS);
      expectExactBackup(40);
    }
  }

  @Test
  void backupThatNeverCatchesUpEndsAndSaysSo() throws Exception {
    rig.afterFetch = this::rewrite;
    assertTrue(rig.backup().problems().toString().contains("t-0 may lack keys"));
    assertEquals("records:t", rig.restore().differences().get(0).name());
    rig.afterFetch = () -> table.put(0, 10); // Still faster than the backup.
    expectExactBackup(40);
  }

  @Test
  void lostConnectionCostsABusyTableOneAttempt() throws Exception {
    AtomicInteger fetches = new AtomicInteger();
    table.put(38, 42);
    rig.duringBackup(() -> {
      rig.disconnects = true;
      rig.afterFetch =
          () -> {
            if (fetches.incrementAndGet() % 4 == 0) {
              table.append(table.present.firstEntry().getValue().key(), 1);
            }
            table.clean();
          };
    });
    assertEquals(List.of(), rig.backup().differences());
    BackupRig.Restored restored = rig.restore();
    assertEquals(table.table(restored.range("t")), SimulatedTopic.table(restored.of("t")));
  }

  @Test
  void fewChangesAreStoredAloneAndManyGiveAFreshBase() throws Exception {
    rig.backup();
    long base = rig.memory.size("data/");
    for (int night = 0; night < 5; night++) {
      table.put(0, 2);
      table.put(0, 2);
      table.clean();
      expectExactBackup(40);
    }
    assertTrue(rig.memory.size("data/") < 1.5 * base);
    for (int night = 0; night < 12; night++) {
      rewrite(); // It leaves no hole in the new offsets.
      expectExactBackup(40);
      rig.prune(1, 0);
      assertTrue(rig.memory.size("data/") < 2.2 * base);
    }
  }

  @Test
  void cutIsExactUnlessItsRangeWasCompactedBeforeItWasRead() throws Exception {
    rig.backup();
    table.put(50, 55);
    table.put(0, 1);
    long whole = rig.clock.wallClockMs();
    rig.clock.advanceMs(1_000);
    table.put(60, 65);
    table.put(1, 2);
    rig.clock.advanceMs(1_000);
    table.put(1, 40);
    table.clean();
    rig.backup();
    String key = rig.store().manifests().get(0);
    BackupRig.Restored restored = rig.restore(key, whole);
    assertEquals(List.of(), restored.differences());
    assertEquals(table.history.subList(0, 46), restored.of("t"));
    assertTrue(
        rig.restore(key, whole + 1_000).differences().toString().contains("Restore --backup 1"));
  }
}
