package io.castellan.server.kafka.log.segment;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.record.ControlRecord;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.server.kafka.log.BrokerLoggingCapture;
import io.castellan.server.kafka.log.FetchIsolation;
import io.castellan.server.kafka.log.LogSegmentSlice;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.log.PartitionLogFixture;
import io.castellan.server.kafka.log.PartitionLogRecovery;
import io.castellan.server.kafka.log.producer.AppendOrigin;
import io.castellan.server.storage.BitFlips;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests startup when a file that can be rebuilt from the records is zeroed, empty, corrupt or
 * missing.
 */
class CorruptIndexAndCheckpointRecoveryTest {
  @TempDir Path root;

  @ParameterizedTest
  @ValueSource(
      strings = {
        ".index",
        ".timeindex",
        ".txnindex",
        ".snapshot",
        "leader-epoch-checkpoint",
        "castellan.mark"
      })
  void damagedIndexOrCheckpointFileIsRebuiltWithoutChangingLogState(String suffix)
      throws Exception {
    for (boolean clean : new boolean[] {true, false}) {
      for (String damage : List.of("zeroed", "empty", "garbage", "missing")) {
        try (PartitionLogFixture test =
            PartitionLogFixture.create(
                root.resolve(damage + clean), "index.interval.bytes", "100")) {
          fill(test);
          List<Object> expected = observe(test);
          long recoveryPoint = test.log.recoveryPoint();
          if (clean) {
            test.log.close();
          } else {
            test.log.closeWithoutFlush();
          }
          List<String> names = test.files().stream().filter(name -> name.endsWith(suffix)).toList();
          assertFalse(names.isEmpty());
          for (String name : names) {
            damage(test.directory.resolve(name), damage);
          }
          test.log =
              test.open(
                  new PartitionLogRecovery.CheckpointState(
                      clean, false, recoveryPoint, 0, test.log.highWatermark(), -1));
          assertEquals(expected, observe(test), damage + ", clean=" + clean);
          assertTrue(
              test.append(PartitionLogFixture.producerBatch(9, 0, 0, false, "last"), 3)
                  .duplicate());
        }
      }
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        ".index",
        ".timeindex",
        ".txnindex",
        ".snapshot",
        "leader-epoch-checkpoint",
        "castellan.mark",
        "castellan.txnindexes"
      })
  @Tag("slow")
  void noChangedBitChangesAnAnswer(String suffix) throws Exception {
    for (boolean clean : new boolean[] {true, false}) {
      try (PartitionLogFixture test =
          PartitionLogFixture.create(root.resolve("" + clean), "index.interval.bytes", "100")) {
        fill(test);
        List<Object> expected = observe(test);
        var state =
            new PartitionLogRecovery.CheckpointState(
                clean, false, test.log.recoveryPoint(), 0, test.log.highWatermark(), -1);
        if (clean) {
          test.log.close();
        } else {
          test.log.closeWithoutFlush();
        }
        List<String> names = test.files().stream().filter(name -> name.endsWith(suffix)).toList();
        assertFalse(names.isEmpty());
        for (String name : names) {
          BitFlips.forEach(
              test.directory.resolve(name),
              Integer.getInteger("castellan.test.bits", 20),
              bit -> {
                test.log = test.open(state);
                assertEquals(expected, observe(test), bit + ", clean=" + clean);
                test.log.closeWithoutFlush();
              });
        }
      }
    }
  }

  @Test
  void wrongEntryThatAReadFindsIsLoggedAndRebuilt() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root, "index.interval.bytes", "1");
        BrokerLoggingCapture lines = new BrokerLoggingCapture()) {
      for (int i = 0; i < 10; i++) {
        test.appendValues(PartitionLogFixture.NOW + i, "x");
      }
      test.restart();
      Path index = SegmentFiles.path(test.directory, 0, SegmentFiles.OFFSET_INDEX);
      byte[] intact = Files.readAllBytes(index);
      byte[] damaged = intact.clone();
      damaged[4 * OffsetIndex.ENTRY_BYTES - 1] ^= 1;
      Files.write(index, damaged);
      test.restart();
      test.allowRepair();
      assertEquals(6, test.read(4, FetchIsolation.LOG_END).size());
      test.log.repair();
      lines.assertOne("Index is damaged", index.toString());
      assertArrayEquals(intact, Files.readAllBytes(index));
    }
  }

  @Test
  void rebuildsEmptiedOffsetIndex() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      for (int i = 0; i < 10; i++) {
        test.appendValues(PartitionLogFixture.NOW + i, "x".repeat(5000));
      }
      test.restart();
      Path index = SegmentFiles.path(test.directory, 0, SegmentFiles.OFFSET_INDEX);
      byte[] before = Files.readAllBytes(index);
      damage(index, "empty");
      test.restart();
      // Closing the log writes the active segment's buffered index entries.
      test.log.close();
      assertEquals(9 * OffsetIndex.ENTRY_BYTES, before.length);
      assertArrayEquals(before, Files.readAllBytes(index));
    }
  }

  /** Writes three segments, each with its own leader epoch and an aborted transaction. */
  private static void fill(PartitionLogFixture test) {
    for (int epoch = 1; epoch <= 3; epoch++) {
      test.log.roll(PartitionLogFixture.NOW);
      test.log.flush();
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
      for (int i = 0; i < (epoch == 1 ? 1 : 5); i++) {
        test.append(
            PartitionLogFixture.batch(PartitionLogFixture.NOW + 10L * epoch + i, "value"), epoch);
      }
    }
    test.append(PartitionLogFixture.producerBatch(9, 0, 0, false, "last"), 3);
    assertTrue(test.log.maybeWriteRecoveryMark(0));
  }

  private static List<Object> observe(PartitionLogFixture test) {
    LogView view = test.log.view();
    List<Object> observed = new ArrayList<>();
    observed.add(test.log.applyRetention(PartitionLogFixture.NOW));
    observed.add(view.abortedTxns(0, 0, view.logEndOffset()));
    assertEquals(
        PartitionLogFixture.NOW + 34, requireNonNull(view.offsetOfMaxTimestamp()).timestamp());
    for (int i = 0; i < view.logEndOffset(); i++) {
      observed.add(test.read(i, FetchIsolation.LOG_END));
      observed.add(view.leaderEpochForOffset(i));
      observed.add(view.endOffsetForEpoch(i));
      observed.add(isReportedAsAborted(view, i));
      observed.add(String.valueOf(view.offsetForTimestamp(PartitionLogFixture.NOW + 2L * i)));
    }
    return observed;
  }

  private static boolean isReportedAsAborted(LogView view, long offset) {
    LogSegmentSlice batch =
        requireNonNull(view.read(offset, 1, FetchIsolation.TXN_COMMITTED, true).slice());
    batch.release();
    return batch.abortedTxns(offset).stream().anyMatch(txn -> txn.firstOffset() <= offset);
  }

  private static void damage(Path file, String damageKind) throws IOException {
    byte[] bytes = new byte[damageKind.equals("empty") ? 0 : (int) Files.size(file)];
    Arrays.fill(bytes, damageKind.equals("garbage") ? (byte) 'x' : 0);
    if (damageKind.equals("missing")) {
      Files.delete(file);
    } else {
      Files.write(file, bytes);
    }
  }
}
