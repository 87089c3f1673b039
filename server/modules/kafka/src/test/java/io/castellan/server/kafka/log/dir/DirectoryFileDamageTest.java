package io.castellan.server.kafka.log.dir;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.BrokerLoggingCapture;
import io.castellan.server.kafka.log.FileDeletionQueue;
import io.castellan.server.kafka.log.HostCrashDetector;
import io.castellan.server.kafka.log.LogCheckpointOffsets;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.kafka.log.PartitionLogFixture;
import io.castellan.server.kafka.log.PartitionLogRecovery;
import io.castellan.server.kafka.log.producer.AppendOrigin;
import io.castellan.server.storage.BitFlips;
import io.castellan.server.storage.StorageException;
import io.netty.buffer.ByteBuf;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Changes single bits of the small files of a log directory. */
class DirectoryFileDamageTest {
  private static final int ALL = Integer.MAX_VALUE;
  private static final TopicPartition PARTITION = PartitionLogFixture.PARTITION;

  @TempDir Path root;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "log-start-offset-checkpoint",
        "cleaner-offset-checkpoint",
        "recovery-point-offset-checkpoint",
        "replication-offset-checkpoint"
      })
  void noChangedBitOfCheckpointCostsRecords(String name) throws Exception {
    try (LogDirectory directory = LogDirectory.open(root)) {
      PartitionLog log = open(directory);
      ByteBuf batch = PartitionLogFixture.batch(PartitionLogFixture.NOW, "a", "b", "c", "d", "e");
      log.append(batch, 0, PartitionLogFixture.NOW, AppendOrigin.CLIENT);
      batch.release();
      log.updateHighWatermark(5);
      log.advanceLogStartOffset(2, PartitionLogFixture.NOW);
      log.restoreCleanerOffset(2);
      log.close();
      List<LogCheckpointOffsets> offsets = List.of(log.checkpointOffsets());
      directory.checkpoints().writeRecoveryPointsAndStartOffsets(offsets);
      directory.checkpoints().writeHighWatermarks(offsets);
      directory.checkpoints().writeCleanerOffsets(offsets);
    }
    BitFlips.forEach(
        root.resolve(name),
        60,
        bit -> {
          try (BrokerLoggingCapture lines = new BrokerLoggingCapture();
              LogDirectory directory = LogDirectory.open(root)) {
            PartitionLog log = open(directory);
            boolean rebuilt = !lines.containing("damaged", name).isEmpty();
            assertEquals(5, log.logEndOffset(), bit);
            assertEquals(
                rebuilt && name.startsWith("log-start") ? 0 : 2, log.logStartOffset(), bit);
            assertEquals(
                rebuilt && name.startsWith("cleaner") ? -1 : 2, log.view().cleanerOffset(), bit);
            log.closeWithoutFlush();
          }
        });
  }

  @Test
  void noChangedBitClearsTheDataLossFlag() throws Exception {
    CleanShutdownFile.write(root, -1, true);
    BitFlips.forEach(
        root.resolve(".kafka_cleanshutdown"),
        ALL,
        bit -> assertTrue(CleanShutdownFile.hasDataLossFlag(root), bit));
  }

  @Test
  void changedBootIdCountsAsHostCrash() throws Exception {
    HostCrashDetector.write(root, List.of());
    BitFlips.forEach(
        root.resolve(HostCrashDetector.FILE),
        ALL,
        bit -> assertTrue(HostCrashDetector.hasRebootedSinceLastUse(root), bit));
  }

  @Test
  void noChangedBitMakesTheLogThatOfAnotherTopic() throws Exception {
    Uuid id = Uuid.parse("JTTWsfOgSQCCsgFynvjQhQ");
    assertFalse(PartitionMetadataFile.isDamagedCopy(Uuid.parse("4L6g3nShT-eMCtK--X86sw"), id));
    PartitionMetadataFile.write(root, id);
    BitFlips.forEach(
        root.resolve(PartitionMetadataFile.FILE),
        ALL,
        bit -> {
          try {
            Uuid read = requireNonNull(PartitionMetadataFile.read(root));
            assertTrue(read.equals(id) || PartitionMetadataFile.isDamagedCopy(read, id), bit);
          } catch (StorageException e) {
            assertNull(e.getCause(), "only a file that is reported as corrupt is rebuilt");
          }
        });
  }

  private static PartitionLog open(LogDirectory directory) {
    return directory.openLog(
        PARTITION,
        PartitionLogFixture.config(),
        new FileDeletionQueue(),
        () -> {},
        PartitionLogRecovery.ProgressListener.NONE,
        PartitionLogFixture.NOW);
  }
}
