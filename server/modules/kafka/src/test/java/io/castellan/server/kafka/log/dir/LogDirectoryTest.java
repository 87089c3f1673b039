package io.castellan.server.kafka.log.dir;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.BrokerLoggingCapture;
import io.castellan.server.kafka.log.FileDeletionQueue;
import io.castellan.server.kafka.log.HostCrashDetector;
import io.castellan.server.kafka.log.LogConfigFixtures;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.kafka.log.PartitionLogFixture;
import io.castellan.server.kafka.log.PartitionLogRecovery;
import io.castellan.server.kafka.log.producer.AppendOrigin;
import io.castellan.server.storage.StorageException;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogDirectoryTest {
  private static final TopicPartition PARTITION = new TopicPartition("with-dashes-in.it", 12);

  private final Path root;
  private final FileDeletionQueue deletions = new FileDeletionQueue();

  LogDirectoryTest(@TempDir Path root) {
    this.root = root;
  }

  @Test
  void restoresLogOffsetsAfterCleanShutdown() throws Exception {
    try (LogDirectory directory = LogDirectory.open(root)) {
      assertFalse(directory.hadCleanShutdown());
      assertNull(directory.meta());
      directory.writeMeta(3, "JTTWsfOgSQCCsgFynvjQhQ", PartitionLogFixture.NOW);
      PartitionLog log = open(directory);
      append(log);
      log.advanceLogStartOffset(1, PartitionLogFixture.NOW);
      log.close();
      directory.checkpoints().writeRecoveryPointsAndStartOffsets(List.of(log.checkpointOffsets()));
      directory.checkpoints().writeHighWatermarks(List.of(log.checkpointOffsets()));
      directory.markCleanShutdown();
    }
    assertEquals(
        "0\n1\nwith-dashes-in.it 12 3\n",
        Files.readString(root.resolve("recovery-point-offset-checkpoint")));
    assertEquals(
        "0\n2\nwith-dashes-in.it 12 1\n#crc32c 0 3850551988\n",
        Files.readString(root.resolve("log-start-offset-checkpoint")));
    assertEquals(
        "0\n1\nwith-dashes-in.it 12 3\n",
        Files.readString(root.resolve("replication-offset-checkpoint")));
    try (LogDirectory directory = LogDirectory.open(root)) {
      assertTrue(directory.hadCleanShutdown());
      assertEquals(new MetaProperties(3, "JTTWsfOgSQCCsgFynvjQhQ", Map.of()), directory.meta());
      assertEquals(List.of(PARTITION), directory.partitions());
      PartitionLog log = open(directory);
      assertEquals(1, log.logStartOffset());
      assertEquals(3, log.logEndOffset());
      assertEquals(3, log.highWatermark());
      log.closeWithoutFlush();
    }
    try (LogDirectory directory = LogDirectory.open(root)) {
      assertFalse(
          directory.hadCleanShutdown(), "the clean shutdown file is removed once a log is opened");
    }
  }

  /**
   * Simulates a power loss that removed the first segment's last batch, leaving an offset gap. The
   * first attempt to open the log fails for another reason. The second attempt must still truncate
   * the log at the gap.
   */
  @Test
  void secondRecoveryAttemptAfterPowerLossTruncatesLogAtOffsetGap() throws Exception {
    Path first = root.resolve(PARTITION.toString()).resolve("00000000000000000000.log");
    try (LogDirectory directory = LogDirectory.open(root)) {
      PartitionLog log = open(directory);
      append(log);
      int bytes = (int) Files.size(first);
      append(log);
      log.roll(PartitionLogFixture.NOW);
      append(log);
      log.closeWithoutFlush();
      Files.write(first, Arrays.copyOf(Files.readAllBytes(first), bytes));
    }
    Files.writeString(root.resolve(HostCrashDetector.FILE), "another start");
    flipLastByte(first);
    try (LogDirectory directory = LogDirectory.open(root)) {
      assertThrows(StorageException.class, () -> open(directory));
      directory.clearDataLossFlag();
      directory.clearDataLossFlag();
    }
    flipLastByte(first);
    try (LogDirectory directory = LogDirectory.open(root)) {
      assertFalse(directory.hadHostCrash());
      PartitionLog log = open(directory);
      assertEquals(3, log.logEndOffset());
      log.closeWithoutFlush();
      assertFalse(Files.exists(first.resolveSibling(HostCrashDetector.FILE)));
    }
  }

  /**
   * Operators sometimes delete the checkpoint files. Without the recovery point, a gap left by
   * compaction must not be taken for data loss.
   */
  @Test
  void offsetGapIsNotTruncatedIfRecoveryPointCheckpointIsMissing() throws Exception {
    try (LogDirectory directory = LogDirectory.open(root)) {
      PartitionLog log = open(directory);
      append(log);
      Path first = log.directory().resolve("00000000000000000000.log");
      int bytes = (int) Files.size(first);
      append(log);
      log.roll(PartitionLogFixture.NOW);
      append(log);
      log.closeWithoutFlush();
      // Remove the first segment's last batch, which leaves an offset gap as compaction does.
      Files.write(first, Arrays.copyOf(Files.readAllBytes(first), bytes));
    }
    Files.writeString(root.resolve(HostCrashDetector.FILE), "another start");
    Files.delete(root.resolve("recovery-point-offset-checkpoint"));
    try (LogDirectory directory = LogDirectory.open(root)) {
      assertTrue(directory.hadHostCrash());
      PartitionLog log = open(directory);
      assertEquals(9, log.logEndOffset());
      log.closeWithoutFlush();
    }
  }

  private static void flipLastByte(Path file) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    bytes[bytes.length - 1] ^= 1;
    Files.write(file, bytes);
  }

  @Test
  void lockPreventsOpeningDirectoryTwice() {
    LogDirectory directory = LogDirectory.open(root);
    StorageException e = assertThrows(StorageException.class, () -> LogDirectory.open(root));
    assertTrue(String.valueOf(e.getMessage()).contains(root.toString()));
    directory.close();
    LogDirectory.open(root).close();
  }

  @Test
  void deletedLogIsRenamedImmediatelyAndRemovedAfterDelay() throws Exception {
    TopicPartition longest = new TopicPartition("t".repeat(249), 0);
    try (LogDirectory directory = LogDirectory.open(root)) {
      PartitionLog log =
          directory.openLog(
              longest,
              LogConfigFixtures.DEFAULTS,
              deletions,
              () -> {},
              PartitionLogRecovery.ProgressListener.NONE,
              PartitionLogFixture.NOW);
      append(log);
      directory.deleteLog(log, deletions, PartitionLogFixture.NOW);
      assertEquals(List.of(), directory.partitions());
      assertEquals(1, names().size());
      assertTrue(names().get(0).matches("t{213}-0\\.[0-9a-f]{32}-delete"), names().get(0));
      PartitionLog again =
          directory.openLog(
              longest,
              LogConfigFixtures.DEFAULTS,
              deletions,
              () -> {},
              PartitionLogRecovery.ProgressListener.NONE,
              PartitionLogFixture.NOW);
      assertEquals(0, again.logEndOffset());
      again.closeWithoutFlush();
      assertEquals(0, deletions.deleteDue(PartitionLogFixture.NOW + 59_999));
      assertEquals(1, deletions.deleteDue(PartitionLogFixture.NOW + 60_000));
      assertEquals(List.of(longest.toString()), names());
    }
  }

  @Test
  void resumesPendingDeletionsAfterRestart() throws Exception {
    Path deleted =
        Files.createDirectories(root.resolve("topic-0.0123456789abcdef0123456789abcdef-delete"));
    Files.writeString(deleted.resolve("00000000000000000000.log"), "x");
    Files.createDirectories(root.resolve("topic-1.0123456789abcdef0123456789abcdef-stray"));
    Files.createDirectories(root.resolve("remote-log-index-cache"));
    try (LogDirectory directory = LogDirectory.open(root)) {
      assertEquals(List.of(), directory.partitions());
      directory.resumeDeletions(deletions, 5);
      assertEquals(1, deletions.deleteDue(5));
      assertEquals(
          List.of("remote-log-index-cache", "topic-1.0123456789abcdef0123456789abcdef-stray"),
          names());
    }
  }

  @Test
  void corruptCheckpointIsLoggedAndDeleted() throws Exception {
    for (String text : List.of("1\n0\n", "0\n2\nt 0 1\n", "0\n1\nt 0\n", "0\n1\nt 0 x\n", "zero")) {
      Path file = root.resolve("recovery-point-offset-checkpoint");
      Files.writeString(file, text);
      try (BrokerLoggingCapture lines = new BrokerLoggingCapture();
          LogDirectory directory = LogDirectory.open(root)) {
        assertEquals(
            1, lines.containing("WARN Rebuilding the damaged checkpoint", file.toString()).size());
        assertFalse(directory.checkpoints().hasEntry(new TopicPartition("t", 0)));
        assertFalse(Files.exists(file));
      }
    }
  }

  @Test
  void kraftDirectoryKeepsItsFormatAndTheBrokerEpochOfACleanShutdown() throws Exception {
    Path meta = root.resolve("meta.properties");
    List<String> lines = List.of("cluster.id=abc", "directory.id=x", "node.id=4", "version=1");
    Files.write(meta, lines);
    Path marker = root.resolve(".kafka_cleanshutdown");
    Files.writeString(marker, "{\"version\":0,\"brokerEpoch\":537}");

    try (LogDirectory directory = LogDirectory.open(root)) {
      assertEquals(4, Objects.requireNonNull(directory.meta()).brokerId());
      assertEquals(537, directory.brokerEpoch());
      directory.markInUse();
      Files.delete(meta);
      directory.restoreMeta(0);
      directory.setBrokerEpoch(600);
      directory.markCleanShutdown();
    }

    assertEquals(
        lines, Files.readAllLines(meta).stream().filter(line -> !line.startsWith("#")).toList());
    assertEquals("{\"version\":0,\"brokerEpoch\":600}", Files.readString(marker));
  }

  @Test
  void readsApacheMetaPropertiesAndPreservesUnknownKeys() throws Exception {
    Files.writeString(
        root.resolve("meta.properties"),
        """
        #
        #Sat Nov 21 04:55:46 UTC 2026
        broker.id=0
        version=0
        cluster.id=JTTWsfOgSQCCsgFynvjQhQ
        x=y
        """);
    try (LogDirectory directory = LogDirectory.open(root)) {
      MetaProperties meta = directory.meta();
      assertNotNull(meta);
      assertEquals(0, meta.brokerId());
      directory.writeMeta(1, "JTTWsfOgSQCCsgFynvjQhQ", PartitionLogFixture.NOW);
      assertEquals(
          new MetaProperties(1, "JTTWsfOgSQCCsgFynvjQhQ", Map.of("x", "y")), directory.meta());
      Files.writeString(root.resolve("meta.properties"), "version=2\nnode.id=0\n");
      StorageException e = assertThrows(StorageException.class, () -> assertNull(directory.meta()));
      assertTrue(String.valueOf(e.getMessage()).contains("meta.properties"));
    }
  }

  @Test
  void partitionMetadataMatchesApacheFormat() throws Exception {
    Uuid id = Uuid.parse("RW069D9JSreJgYHRQvA9zQ");
    PartitionMetadataFile.write(root, id);
    assertEquals(
        "version: 0\ntopic_id: RW069D9JSreJgYHRQvA9zQ",
        Files.readString(root.resolve("partition.metadata")));
    assertEquals(id, PartitionMetadataFile.read(root));
    Files.writeString(root.resolve("partition.metadata"), "version: 7\n");
    StorageException e =
        assertThrows(StorageException.class, () -> assertNull(PartitionMetadataFile.read(root)));
    assertTrue(String.valueOf(e.getMessage()).contains("partition.metadata"));
  }

  @Test
  void capsCleanerOffsetAtLogEndOffset() throws Exception {
    try (LogDirectory directory = LogDirectory.open(root)) {
      PartitionLog log = open(directory);
      append(log);
      log.closeWithoutFlush();
    }
    Files.writeString(root.resolve("cleaner-offset-checkpoint"), "0\n1\nwith-dashes-in.it 12 9\n");
    try (LogDirectory directory = LogDirectory.open(root)) {
      PartitionLog log = open(directory);
      assertEquals(3, log.view().cleanerOffset());
      log.closeWithoutFlush();
    }
  }

  @Test
  void logMovedToAnotherLogDirIgnoresStaleCleanerCheckpoint() throws Exception {
    Files.writeString(root.resolve("cleaner-offset-checkpoint"), "0\n1\nwith-dashes-in.it 12 3\n");
    try (LogDirectory directory = LogDirectory.open(root)) {
      PartitionLog future = openFuture(directory, null);
      append(future);
      PartitionLog promoted =
          directory.promoteFuture(
              future,
              1,
              2,
              LogConfigFixtures.DEFAULTS,
              deletions,
              () -> {},
              PartitionLogFixture.NOW);
      assertEquals(-1, promoted.view().cleanerOffset());
      assertEquals(1, promoted.logStartOffset());
      assertEquals(2, promoted.highWatermark());
      assertEquals(3, promoted.logEndOffset());
      promoted.closeWithoutFlush();
    }
  }

  /**
   * A future log is truncated at a gap left by a power loss, so that the records from there on are
   * copied again. Otherwise the source log would be replaced by a future log with missing records.
   */
  @Test
  void futureLogIsTruncatedAtGapLeftByPowerLoss() throws Exception {
    try (LogDirectory directory = LogDirectory.open(root)) {
      PartitionLog futureLog = openFuture(directory, null);
      append(futureLog);
      Path first = futureLog.directory().resolve("00000000000000000000.log");
      int bytes = (int) Files.size(first);
      append(futureLog);
      futureLog.roll(PartitionLogFixture.NOW);
      append(futureLog);
      futureLog.closeWithoutFlush();
      Files.write(first, Arrays.copyOf(Files.readAllBytes(first), bytes));
      PartitionLog again = openFuture(directory, futureLog.directory());
      assertEquals(3, again.logEndOffset());
      again.closeWithoutFlush();
    }
  }

  private PartitionLog openFuture(LogDirectory directory, @Nullable Path existingDirectory) {
    return directory.openFuture(
        PARTITION,
        existingDirectory,
        LogConfigFixtures.DEFAULTS,
        deletions,
        () -> {},
        PartitionLogFixture.NOW);
  }

  private PartitionLog open(LogDirectory directory) {
    directory.markInUse();
    return directory.openLog(
        PARTITION,
        LogConfigFixtures.DEFAULTS,
        deletions,
        () -> {},
        PartitionLogRecovery.ProgressListener.NONE,
        PartitionLogFixture.NOW);
  }

  private static void append(PartitionLog log) {
    ByteBuf batch = PartitionLogFixture.batch(PartitionLogFixture.NOW, "a", "b", "c");
    assertTrue(log.append(batch, 0, PartitionLogFixture.NOW, AppendOrigin.CLIENT).isAppended());
    batch.release();
    log.updateHighWatermark(3);
  }

  private List<String> names() throws IOException {
    try (var files = Files.list(root)) {
      return files
          .filter(Files::isDirectory)
          .map(file -> file.getFileName().toString())
          .sorted()
          .toList();
    }
  }
}
