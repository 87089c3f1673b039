package io.castellan.server.kafka.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.log.LogDirectory;
import io.castellan.server.kafka.log.MachineStart;
import io.castellan.server.simulation.files.CrashReplay;
import io.castellan.server.simulation.files.FaultyDisk;
import io.castellan.server.simulation.files.FileOperation;
import io.castellan.server.simulation.files.FileOperation.Kind;
import io.castellan.server.storage.Checkpoint;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests when a broker reports possible data loss. Runs only on Linux, which provides a boot id. */
@EnabledOnOs(OS.LINUX)
class MachineStartTest {
  private static final String CLEAN = ".kafka_cleanshutdown";

  @TempDir Path root;

  @Test
  void processCrashDoesNotFlagDataLoss() {
    assertMayLackRecords(false);
    assertMayLackRecords(false);
  }

  @Test
  void hostCrashFlagsDataLoss() throws Exception {
    assertMayLackRecords(false);
    machineGoesDown();
    assertMayLackRecords(true);
    assertMayLackRecords(false);

    machineGoesDown();
    Files.createFile(root.resolve(CLEAN));
    assertMayLackRecords(false);
  }

  /** For example, ZooKeeper is unreachable during startup. */
  @Test
  void failedStartupPreservesCleanShutdown() throws Exception {
    assertMayLackRecords(false);
    machineGoesDown();
    Files.createFile(root.resolve(CLEAN));
    try (LogDirectories directories = LogDirectories.open(List.of(root))) {
      directories.takeIdentity(1, "cluster", List.of(), 0);
    }
    try (LogDirectory directory = LogDirectory.open(root)) {
      assertTrue(directory.isClean());
    }
    assertMayLackRecords(false);
  }

  @Test
  void interruptedStartupAfterCleanShutdownIsNotTreatedAsHostCrash() throws Exception {
    Path work = Files.createDirectory(root.resolve("work"));
    Files.writeString(work.resolve(MachineStart.MARK), "another start");
    Files.createFile(work.resolve(CLEAN));
    FaultyDisk disk = FaultyDisk.over(work);
    try (LogDirectories directories = LogDirectories.open(List.of(disk.root()))) {
      directories.markInUse();
    }
    assertFalse(Files.exists(work.resolve(CLEAN)));
    CrashReplay replay = new CrashReplay(disk.journal());
    for (int moment = disk.journal().beginning(); moment <= replay.end(); moment++) {
      replay.advanceTo(moment);
      for (int seed = 0; seed < 5; seed++) {
        Path left = Files.createDirectory(root.resolve("left" + moment + "." + seed));
        replay.afterPowerCut(seed, left);
        try (LogDirectory directory = LogDirectory.open(left)) {
          assertTrue(directory.isClean() || !directory.isCutShort(), "crash point " + moment);
        }
      }
    }
  }

  @Test
  void replacedDiskFlagsDataLoss() {
    startTwiceInVain(List.of(new TopicPartition("t", 0)));
    assertMayLackRecords(true);
    assertMayLackRecords(false);
  }

  @Test
  void dataLossFlagPersistsUntilControllerIsNotified() {
    assertMayLackRecords(false);
    machineGoesDown();
    startTwiceInVain(List.of());
    assertMayLackRecords(true);
    new RunningPartitions(List.of(root), Map.of()).close();
    assertTrue(Files.exists(root.resolve(CLEAN)));
  }

  /**
   * Otherwise a slow startup that the operator interrupts would be followed by an equally slow one.
   */
  @Test
  void recoveryIsNotRepeatedWhileDataLossFlagIsPending() throws Exception {
    assertMayLackRecords(false);
    machineGoesDown();
    for (int i = 0; i < 2; i++) {
      new RunningPartitions(List.of(root), Map.of()).close();
      try (LogDirectory directory = LogDirectory.open(root)) {
        assertTrue(directory.isClean());
        assertFalse(directory.isCutShort());
      }
    }
    assertMayLackRecords(true);
    assertMayLackRecords(false);
  }

  /** The kernel may drop pages that it failed to write, even without a reboot. */
  @Test
  void diskFailureFlagsDataLoss() throws Exception {
    assertMayLackRecords(false);
    FaultyDisk disk = FaultyDisk.over(root);
    TopicPartition partition = new TopicPartition("t", 0);
    try (RunningPartitions broker =
        new RunningPartitions(List.of(disk.root()), Map.of("flush.messages", "1"))) {
      broker.lead(partition, 1);
      disk.failNth(1, FileOperation.of(Kind.FORCE, ".log"), FaultyDisk.INPUT_OUTPUT_ERROR);
      assertEquals(ErrorCode.KAFKA_STORAGE_ERROR, broker.append(partition, "lost").error());
    }
    assertMayLackRecords(true);
    assertMayLackRecords(false);
  }

  /** An Apache Kafka broker records no boot id when it runs on the directory. */
  @Test
  void crashOfApacheBrokerAfterCleanShutdownDoesNotFlagDataLoss() throws Exception {
    assertMayLackRecords(false);
    new RunningPartitions(List.of(root), Map.of()).close();
    Files.delete(root.resolve(CLEAN));
    if (Files.exists(root.resolve(MachineStart.MARK))) {
      machineGoesDown();
    }
    assertMayLackRecords(false);
  }

  /**
   * Starts with possible data loss and shuts down cleanly, twice, without notifying a controller.
   */
  private void startTwiceInVain(List<TopicPartition> assigned) {
    for (int i = 0; i < 2; i++) {
      try (LogDirectories directories = LogDirectories.open(List.of(root))) {
        directories.takeIdentity(1, "cluster", assigned, 0);
        assertTrue(directories.mayLackRecords(), "start " + i);
      }
      new RunningPartitions(List.of(root), Map.of()).close();
    }
  }

  /**
   * Starts a broker, checks its possible-data-loss flag, clears it as after registration, and
   * simulates a process crash.
   */
  private void assertMayLackRecords(boolean expected) {
    try (LogDirectories directories = LogDirectories.open(List.of(root))) {
      directories.takeIdentity(1, "cluster", List.of(), 0);
      directories.markInUse();
      assertEquals(expected, directories.mayLackRecords());
      assertEquals(expected, directories.onIntroduced());
    }
  }

  private void machineGoesDown() {
    new Checkpoint(root.resolve(MachineStart.MARK)).write("another start");
  }
}
