package io.castellan.server.kafka.log;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.kafka.protocol.record.ControlRecord;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.server.config.TopicConfig;
import io.castellan.server.fuzz.FuzzTarget;
import io.castellan.server.kafka.log.dir.MetaProperties;
import io.castellan.server.kafka.log.dir.OffsetCheckpointFile;
import io.castellan.server.kafka.log.dir.PartitionMetadataFile;
import io.castellan.server.kafka.log.producer.AppendOrigin;
import io.castellan.server.storage.StorageException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;

/**
 * Fuzzes log recovery by opening and reading a partition's log in which one file has arbitrary
 * content: a segment, an index, a producer snapshot, a checkpoint or a metadata file. The only
 * permitted failure is a {@link StorageException}. Damage to any file other than a segment must not
 * lose records.
 *
 * <p>The input is a byte that selects how the broker stopped, a byte that selects the file, and the
 * file's content.
 */
class PartitionLogRecoveryFuzzTest implements FuzzTarget {
  private static final String CHECKPOINT_FILE = "recovery-point-offset-checkpoint";
  private static final TopicConfig CONFIG = PartitionLogFixture.config("index.interval.bytes", "1");
  private static final List<PartitionLogRecovery.CheckpointState> SHUTDOWN_STATES =
      List.of(
          new PartitionLogRecovery.CheckpointState(true, false, 11, 0, 11, -1),
          new PartitionLogRecovery.CheckpointState(false, false, 6, 0, 6, -1),
          new PartitionLogRecovery.CheckpointState(false, true, 0, 1, 3, -1),
          PartitionLogRecovery.CheckpointState.NONE);

  private record SavedFile(String name, byte[] content) {}

  private final List<SavedFile> files = new ArrayList<>();
  private long logEndOffset;

  @Override
  public List<byte[]> seeds(Path directory) throws IOException {
    try (PartitionLogFixture test =
        PartitionLogFixture.create(directory, "index.interval.bytes", "1")) {
      appendWorkload(test, 0);
      test.log.roll(PartitionLogFixture.NOW);
      appendWorkload(test, 1);
      test.log.maybeWriteRecoveryMark(0);
      test.append(PartitionLogFixture.producerBatch(9, 0, 0, true, "open transaction"), 2);
      logEndOffset = test.log.logEndOffset();
      byte[] mark = Files.readAllBytes(test.directory.resolve(RecoveryMark.FILE));
      test.log.close();
      Files.write(test.directory.resolve(RecoveryMark.FILE), mark);
      PartitionMetadataFile.write(test.directory, new Uuid(1, 2));
      new OffsetCheckpointFile(test.directory.resolve(CHECKPOINT_FILE))
          .write(Map.of(PartitionLogFixture.PARTITION, 6L));
      Files.writeString(
          test.directory.resolve(MetaProperties.FILE), "version=0\nbroker.id=1\ncluster.id=abc\n");
      for (String name : test.files()) {
        files.add(new SavedFile(name, Files.readAllBytes(test.directory.resolve(name))));
      }
    }
    List<byte[]> seeds = new ArrayList<>();
    for (int shutdownState = 0; shutdownState < 2; shutdownState++) {
      for (int file = 0; file < files.size(); file++) {
        byte[] content = files.get(file).content();
        seeds.add(
            ByteBuffer.allocate(2 + content.length)
                .put((byte) shutdownState)
                .put((byte) file)
                .put(content)
                .array());
      }
    }
    return seeds;
  }

  private static void appendWorkload(PartitionLogFixture test, int epoch) {
    test.append(
        PartitionLogFixture.batch(Compression.GZIP, PartitionLogFixture.NOW - 9 + epoch, "a", "b"),
        epoch);
    test.append(PartitionLogFixture.producerBatch(epoch, 0, 0, true, "aborted"), epoch);
    ByteBuf marker = Unpooled.buffer();
    new RecordBatchBuilder(marker)
        .producer(epoch, (short) 0, -1, true)
        .marker(PartitionLogFixture.NOW, new ControlRecord(ControlRecord.Type.ABORT, 0))
        .finish();
    assertTrue(
        test.log
            .append(marker, epoch, PartitionLogFixture.NOW, AppendOrigin.COORDINATOR)
            .isAppended());
    test.append(PartitionLogFixture.batch(PartitionLogFixture.NOW + 1 + epoch, "c"), epoch);
  }

  @Override
  public int mutations() {
    return 150;
  }

  @Override
  public boolean fuzz(byte[] input, Path directory) throws IOException {
    if (input.length < 2) {
      return false;
    }
    PartitionLogRecovery.CheckpointState shutdownState =
        SHUTDOWN_STATES.get(Byte.toUnsignedInt(input[0]) % SHUTDOWN_STATES.size());
    String damaged = files.get(Byte.toUnsignedInt(input[1]) % files.size()).name();
    byte[] content = repairChecksums(damaged, Arrays.copyOfRange(input, 2, input.length));
    for (SavedFile file : files) {
      Files.write(
          directory.resolve(file.name()), file.name().equals(damaged) ? content : file.content());
    }
    try {
      switch (damaged) {
        case CHECKPOINT_FILE -> new OffsetCheckpointFile(directory.resolve(CHECKPOINT_FILE)).read();
        case MetaProperties.FILE -> MetaProperties.read(directory);
        case PartitionMetadataFile.FILE -> PartitionMetadataFile.read(directory);
        default -> openAndRead(directory, shutdownState, !damaged.endsWith(".log"));
      }
      return true;
    } catch (StorageException rejected) {
      return false;
    } finally {
      for (SavedFile file : files) {
        if (file.name().endsWith(".log") && !damaged.endsWith(".log")) {
          assertArrayEquals(file.content(), Files.readAllBytes(directory.resolve(file.name())));
        }
      }
    }
  }

  private static byte[] repairChecksums(String name, byte[] content) {
    if (name.endsWith(".log")) {
      FuzzedBatchCrcFixer.fixCrcs(Unpooled.wrappedBuffer(content), false);
    }
    int crcPosition =
        name.endsWith(".snapshot") ? 2 : name.equals(RecoveryMark.FILE) ? 0 : content.length;
    if (crcPosition + Integer.BYTES <= content.length) {
      CRC32C crc = new CRC32C();
      crc.update(
          content, crcPosition + Integer.BYTES, content.length - crcPosition - Integer.BYTES);
      ByteBuffer.wrap(content).putInt(crcPosition, (int) crc.getValue());
    }
    return content;
  }

  private void openAndRead(
      Path directory, PartitionLogRecovery.CheckpointState shutdownState, boolean segmentsIntact) {
    PartitionLog log =
        new PartitionLog(
            PartitionLogRecovery.open(
                PartitionLogFixture.PARTITION,
                directory,
                CONFIG,
                shutdownState,
                PartitionLogRecovery.ProgressListener.NONE,
                PartitionLogFixture.NOW),
            CONFIG,
            new FileDeletionQueue(),
            () -> {});
    try {
      if (segmentsIntact) {
        assertEquals(logEndOffset, log.logEndOffset());
      }
      log.updateHighWatermark(log.logEndOffset());
      LogView view = log.view();
      for (long offset = view.logStartOffset(); offset < logEndOffset; offset++) {
        LogSegmentSlice slice = view.read(offset, 100, FetchIsolation.LOG_END, true).slice();
        if (segmentsIntact) {
          assertTrue(
              slice != null && firstOffset(slice) <= offset, "fetch skipped offset " + offset);
        }
        if (slice != null) {
          slice.abortedTxns(offset);
          slice.release();
        }
        view.endOffsetForEpoch(view.leaderEpochForOffset(offset));
      }
      view.offsetForTimestamp(PartitionLogFixture.NOW);
      view.offsetOfMaxTimestamp();
      log.activeProducers();
    } finally {
      log.closeWithoutFlush();
    }
  }

  private static long firstOffset(LogSegmentSlice slice) {
    return ByteBuffer.wrap(PartitionLogFixture.bytes(slice.retainedSubSlice(0, Long.BYTES)))
        .getLong();
  }
}
