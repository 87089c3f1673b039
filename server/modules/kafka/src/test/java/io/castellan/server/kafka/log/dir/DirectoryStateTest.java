package io.castellan.server.kafka.log.dir;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.castellan.server.fault.Fault;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.membership.core.BrokerRun;
import io.castellan.server.storage.StateFile;
import io.castellan.server.storage.TextChecksum;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Moves the files of release 0.4 into the state files, and accepts losses. */
class DirectoryStateTest {
  private static final TopicPartition A = new TopicPartition("a", 0);
  private static final TopicPartition B = new TopicPartition("b", 1);
  private static final String HEADER =
      "Delete this file to have this broker lead with empty logs what it may have lost:\n";

  @TempDir Path root;

  @Test
  void lostLogsMigrateAndStayReadableForARollback() throws IOException {
    Path legacy =
        Files.writeString(
            root.resolve(".castellan_new_disk"),
            TextChecksum.append(HEADER + "a-0\nb-1\nb-1 42\n"));
    new DirectoryState(root).sync();
    Files.delete(legacy);
    DirectoryState state = new DirectoryState(root);
    assertTrue(state.isReplaced(A));
    state.removeLost(A);
    state.sync();
    assertEquals(TextChecksum.append(HEADER + "b-1\nb-1 42\n"), Files.readString(legacy));
    state.removeLost(B);
    state.sync();
    assertFalse(Files.exists(legacy));
  }

  @Test
  void aDamagedListIsRememberedAfterItsFileHasGone() throws IOException {
    Files.write(root.resolve(".castellan_new_disk"), new byte[90]);
    new DirectoryState(root).sync();
    assertTrue(new DirectoryState(root).isLostUnknown());
  }

  @Test
  void theEpochOfACrashedReleaseIsReadUntilARunIsRecorded() throws IOException {
    Files.writeString(root.resolve(".castellan_epoch"), TextChecksum.append("17\n"));
    try (LogDirectory directory = LogDirectory.open(root)) {
      assertEquals(17, directory.lastEpoch());
      directory.state().syncRun();
      assertEquals(-1, directory.lastEpoch());
    }
  }

  @Test
  void aReplicasFlagsAreTheFilesOfRelease04() {
    for (boolean value : new boolean[] {true, true, false}) {
      assertTrue(ReplicaFlag.INTACT.set(root, value) && ReplicaFlag.TIERED.set(root, !value));
      assertEquals(value, Files.exists(root.resolve("castellan.intact")));
      assertEquals(!value, Files.exists(root.resolve("castellan.tiered")));
    }
  }

  @Test
  void anAcceptedRefusalCoversNoOtherPartition() {
    DirectoryState state = new DirectoryState(root);
    state.setRefusal(Fault.LOGS_OLDER, "a-0");
    state.sync();
    state.requestAcceptance();
    assertTrue(new DirectoryState(root).isAccepted(Fault.LOGS_OLDER, Set.of(A)));
    assertFalse(new DirectoryState(root).isAccepted(Fault.LOGS_OLDER, Set.of(A, B)));
  }

  @Test
  void theDoubtOfManyLogsFitsOnAFullDisk() throws IOException {
    assumeTrue(Files.exists(Path.of("/dev/full")));
    DirectoryState state = new DirectoryState(root);
    state.setId("id");
    state.sync();
    for (int i = 0; i < 1000; i++) {
      Files.createDirectory(root.resolve("a-" + i));
      state.setTailInDoubt(new TopicPartition("a", i), true);
    }
    Path full =
        Files.createSymbolicLink(root.resolve(StateFile.NAME + ".tmp"), Path.of("/dev/full"));
    state.syncRun();
    Files.deleteIfExists(full);
    new DirectoryState(root).sync();
    assertEquals("id", new DirectoryState(root).id());
    assertTrue(new DirectoryState(root).isTailInDoubt(A));
    assertTrue(LogDirectoryReport.of(root).facts().toString().contains("another replica: 1000."));
  }

  @Test
  void aCrashIsRememberedWhileTheDoubtCannotBeWritten() throws IOException {
    Files.createDirectory(root.resolve("a-0"));
    try (LogDirectory directory = LogDirectory.open(root)) {
      directory.markPossibleDataLoss();
      directory.state().setTailInDoubt(A, true);
      Files.createDirectories(root.resolve(StateFile.NAME + ".tmp/obstacle"));
      directory.clearDataLossFlag();
    }
    try (LogDirectory directory = LogDirectory.open(root)) {
      assertTrue(directory.mayHaveLostRecords());
    }
  }

  @Test
  void anAcceptanceCoversOnlyWhatWasShown() {
    new DirectoryState(root).addLost(Map.of(A, DirectoryState.REMOVED));
    LogDirectoryReport.of(root).losses().get(0).accept().run();
    DirectoryState started = new DirectoryState(root);
    started.addLost(Map.of(A, DirectoryState.REMOVED, B, DirectoryState.REMOVED));
    assertFalse(started.isAccepted(Fault.LOGS_OLDER, Set.of(A)));
    assertEquals(Set.of(B), new DirectoryState(root).lostLogs());
  }

  @Test
  void aRunThatAFullDiskCannotTakeLeavesNoOlderOne() throws IOException {
    assumeTrue(Files.exists(Path.of("/dev/full")));
    DirectoryState state = new DirectoryState(root);
    state.adoptRun("id", 1);
    state.addLost(Map.of(A, DirectoryState.REMOVED));
    Path full =
        Files.createSymbolicLink(root.resolve(StateFile.NAME + ".tmp"), Path.of("/dev/full"));
    state.adoptRun("id", 2);
    state.syncRun();
    assertEquals(2, new DirectoryState(root).run().number());
    state.adoptRun("long".repeat(1000), 3);
    state.syncRun();
    assertEquals(BrokerRun.NONE, new DirectoryState(root).run());
    assertEquals(Set.of(A), new DirectoryState(root).lostLogs());
    Files.delete(full);
  }
}
