package io.castellan.server.kafka.log.producer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.ControlRecord;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.server.kafka.log.FetchIsolation;
import io.castellan.server.kafka.log.LogAppendResult;
import io.castellan.server.kafka.log.LogSegmentSlice;
import io.castellan.server.kafka.log.PartitionLogFixture;
import io.castellan.server.kafka.log.segment.AbortedTxn;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests idempotence and transactions on a single partition (KIP-98). */
class ProducerStateManagerTest {
  private final Path root;

  ProducerStateManagerTest(@TempDir Path root) {
    this.root = root;
  }

  @Test
  void duplicateBatchIsNotAppendedTwice() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      for (int i = 0; i < 7; i++) {
        assertEquals(
            2L * i,
            test.append(PartitionLogFixture.producerBatch(9, 0, 2 * i, false, "a" + i, "b" + i))
                .firstOffset());
      }
      for (int round = 0; round < 2; round++) {
        LogAppendResult again =
            test.append(PartitionLogFixture.producerBatch(9, 0, 12, false, "a6", "b6"));
        assertTrue(again.isAppended());
        assertTrue(again.duplicate());
        assertEquals(12, again.firstOffset());
        assertEquals(13, again.lastOffset());
        test.crash();
      }
      assertEquals(14, test.log.logEndOffset());
      // Only the last five batches are checked for duplicates.
      assertTrue(
          test.append(PartitionLogFixture.producerBatch(9, 0, 4, false, "a2", "b2")).duplicate());
      assertEquals(
          ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
          test.append(PartitionLogFixture.producerBatch(9, 0, 2, false, "a1", "b1")).error());
    }
  }

  @Test
  void newLeaderRecognizesRetriesThatNewerBatchesHaveOvertaken() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      for (int sequence = 0; sequence < 20; sequence++) {
        assertTrue(send(test, 0, sequence, sequence < 7 ? 0 : 1).isAppended());
      }
      for (int sequence = 2; sequence < 7; sequence++) {
        LogAppendResult retry = send(test, 0, sequence, 1);
        assertTrue(retry.duplicate(), retry::toString);
        assertEquals(sequence, retry.firstOffset());
      }
      assertEquals(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER, send(test, 0, 1, 1).error());
      assertEquals(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER, send(test, 0, 7, 1).error());
      assertEquals(20, test.log.logEndOffset());

      test.log.expireProducers(PartitionLogFixture.NOW + 600_000, Long.MAX_VALUE);
      assertEquals(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER, send(test, 0, 6, 1).error());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"new producer epoch", "expired producer", "truncation"})
  void sequenceThatIsUsedAgainIsNoRetryFromThePreviousLeader(String reason) throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      for (int sequence = 0; sequence < 4; sequence++) {
        send(test, 0, sequence, sequence / 3);
      }
      switch (reason) {
        case "expired producer" -> test.log.expireProducers(PartitionLogFixture.NOW + 100, 100);
        case "truncation" -> test.log.truncateTo(0, PartitionLogFixture.NOW);
        default -> {}
      }
      long end = test.log.logEndOffset();
      for (int sequence = 0; sequence < 3; sequence++) {
        int producerEpoch = reason.equals("new producer epoch") ? 1 : 0;
        assertEquals(end + sequence, send(test, producerEpoch, sequence, 1).firstOffset());
      }
    }
  }

  /** The invariant: a retry of any batch at or above the high watermark gets its first offset. */
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void uncommittedBatchesAreRecognizedAfterRestartsRollsAndTruncations(long seed) throws Exception {
    Random random = new Random(seed);
    List<Integer> producerAt = new ArrayList<>();
    try (PartitionLogFixture test = PartitionLogFixture.create(root, "segment.bytes", "500")) {
      for (int step = 0; step < 150; step++) {
        int committed = (int) test.log.highWatermark();
        int uncommitted = committed + random.nextInt(producerAt.size() - committed + 1);
        switch (random.nextInt(12)) {
          case 0 -> test.restart();
          case 1 -> test.crash();
          case 2 -> test.log.updateHighWatermark(uncommitted);
          case 3 -> {
            test.log.truncateTo(uncommitted, PartitionLogFixture.NOW);
            producerAt.subList(uncommitted, producerAt.size()).clear();
          }
          default -> {
            int producer = random.nextInt(3);
            if (Collections.frequency(producerAt.subList(committed, producerAt.size()), producer)
                < ProducerStateEntry.NUM_BATCHES_TO_RETAIN) {
              producerAt.add(producer);
              assertFalse(sendUncommitted(test, producerAt, producerAt.size() - 1).duplicate());
            }
          }
        }
        for (int offset = (int) test.log.highWatermark(); offset < producerAt.size(); offset++) {
          LogAppendResult retry = sendUncommitted(test, producerAt, offset);
          assertTrue(retry.duplicate(), "step " + step + ": " + retry);
          assertEquals(offset, retry.firstOffset());
        }
        assertEquals(producerAt.size(), test.log.logEndOffset());
      }
    }
  }

  /** Sends the batch that belongs at an offset, given the producer of each offset. */
  private static LogAppendResult sendUncommitted(
      PartitionLogFixture test, List<Integer> producerAt, int offset) {
    int producer = producerAt.get(offset);
    int sequence = Collections.frequency(producerAt.subList(0, offset), producer);
    ByteBuf batch = PartitionLogFixture.producerBatch(producer, 0, sequence, false, "a");
    try {
      return test.log.append(batch, 0, PartitionLogFixture.NOW, AppendOrigin.CLIENT);
    } finally {
      batch.release();
    }
  }

  private static LogAppendResult send(
      PartitionLogFixture test, int producerEpoch, int sequence, int leaderEpoch) {
    return test.append(
        PartitionLogFixture.producerBatch(9, producerEpoch, sequence, false, "a"), leaderEpoch);
  }

  @Test
  void rejectsSequenceGapsAndOlderEpochs() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      // KIP-360: an unknown producer may start at any sequence number.
      assertTrue(
          test.append(PartitionLogFixture.producerBatch(9, 3, 100, false, "a", "b")).isAppended());
      assertEquals(
          ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
          test.append(PartitionLogFixture.producerBatch(9, 3, 103, false, "x")).error());
      assertTrue(
          test.append(PartitionLogFixture.producerBatch(9, 3, 102, false, "c")).isAppended());
      assertEquals(
          ErrorCode.INVALID_PRODUCER_EPOCH,
          test.append(PartitionLogFixture.producerBatch(9, 2, 103, false, "x")).error());
      assertEquals(
          ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
          test.append(PartitionLogFixture.producerBatch(9, 4, 103, false, "x")).error());
      assertTrue(test.append(PartitionLogFixture.producerBatch(9, 4, 0, false, "d")).isAppended());
      assertEquals(List.of("0:a", "1:b", "2:c", "3:d"), test.readAll());
    }
  }

  @Test
  void sequenceNumbersWrapAround() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      assertTrue(
          test.append(
                  PartitionLogFixture.producerBatch(
                      9, 0, Integer.MAX_VALUE - 1, false, "a", "b", "c", "d"))
              .isAppended());
      assertTrue(
          test.append(
                  PartitionLogFixture.producerBatch(
                      9, 0, Integer.MAX_VALUE - 1, false, "a", "b", "c", "d"))
              .duplicate());
      assertTrue(test.append(PartitionLogFixture.producerBatch(9, 0, 2, false, "e")).isAppended());
      test.restart();
      assertTrue(test.append(PartitionLogFixture.producerBatch(9, 0, 3, false, "f")).isAppended());
    }
  }

  @Test
  void expiresIdleProducersWithoutOpenTransaction() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      test.append(PartitionLogFixture.producerBatch(1, 0, 0, false, "a"));
      test.append(PartitionLogFixture.producerBatch(2, 0, 0, true, "b"));
      assertEquals(0, test.log.expireProducers(PartitionLogFixture.NOW + 99, 100));
      assertEquals(1, test.log.expireProducers(PartitionLogFixture.NOW + 100, 100));
      assertTrue(test.append(PartitionLogFixture.producerBatch(1, 0, 77, false, "c")).isAppended());
      assertEquals(
          ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
          test.append(PartitionLogFixture.producerBatch(2, 0, 77, true, "d")).error());
    }
  }

  @Test
  void lastStableOffsetStopsAtFirstOpenTransaction() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      test.append(PartitionLogFixture.producerBatch(-1, -1, -1, false, "plain"));
      test.append(PartitionLogFixture.producerBatch(1, 0, 0, true, "one"));
      test.append(PartitionLogFixture.producerBatch(2, 0, 0, true, "two"));
      assertEquals(1, test.log.view().lastStableOffset());
      assertEquals(
          ErrorCode.INVALID_TXN_STATE,
          test.append(PartitionLogFixture.producerBatch(2, 0, 1, false, "not in it")).error());
      appendMarker(test, 2, ControlRecord.Type.COMMIT, 0);
      assertEquals(1, test.log.view().lastStableOffset());
      appendMarker(test, 1, ControlRecord.Type.ABORT, 0);
      assertEquals(5, test.log.view().lastStableOffset());
      for (int round = 0; round < 3; round++) {
        LogSegmentSlice slice =
            test.log.view().read(0, 10_000, FetchIsolation.TXN_COMMITTED, true).slice();
        assertNotNull(slice);
        assertEquals(List.of(new AbortedTxn(1, 1, 4, 5)), slice.abortedTxns(0));
        slice.release();
        if (round == 0) {
          test.crash();
        } else {
          test.restart();
        }
        assertEquals(5, test.log.view().lastStableOffset());
      }
      assertEquals(34, Files.size(test.directory.resolve("00000000000000000000.txnindex")));
    }
  }

  @Test
  void lastStableOffsetAdvancesOnlyAfterMarkerIsReplicated() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      test.append(PartitionLogFixture.producerBatch(1, 0, 0, true, "one"));
      ByteBuf marker = marker(1, ControlRecord.Type.COMMIT, 0);
      assertTrue(
          test.log
              .append(marker, 0, PartitionLogFixture.NOW, AppendOrigin.COORDINATOR)
              .isAppended());
      marker.release();
      assertEquals(0, test.log.view().lastStableOffset());
      test.log.updateHighWatermark(2);
      assertEquals(2, test.log.view().lastStableOffset());
    }
  }

  @Test
  void fencesMarkerWithOlderCoordinatorEpoch() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      test.append(PartitionLogFixture.producerBatch(1, 0, 0, true, "one"));
      appendMarker(test, 1, ControlRecord.Type.COMMIT, 5);
      ByteBuf marker = marker(1, ControlRecord.Type.ABORT, 4);
      assertEquals(
          ErrorCode.TRANSACTION_COORDINATOR_FENCED,
          test.log.append(marker, 0, PartitionLogFixture.NOW, AppendOrigin.COORDINATOR).error());
      marker.release();
    }
  }

  /**
   * KIP-1228: the coordinator sent a marker twice, and the second copy arrives after the producer
   * has started its next transaction.
   */
  @Test
  void delayedDuplicateCommitMarkerDoesNotEndProducersNextTransaction() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      test.append(PartitionLogFixture.producerBatch(1, 0, 0, true, "one"));
      assertEquals(ErrorCode.NONE, appendEpochBumpMarker(test));
      assertEquals(
          ErrorCode.NONE,
          appendEpochBumpMarker(test),
          "a duplicate marker is accepted while no transaction is open");
      test.append(PartitionLogFixture.producerBatch(1, 1, 0, true, "two"));
      assertEquals(ErrorCode.INVALID_PRODUCER_EPOCH, appendEpochBumpMarker(test));
      test.log.updateHighWatermark(test.log.logEndOffset());
      assertEquals(3, test.log.view().lastStableOffset(), "the second transaction is still open");
    }
  }

  /**
   * Appends the commit marker for the transaction of epoch 0, which bumps the producer epoch to 1.
   */
  private static ErrorCode appendEpochBumpMarker(PartitionLogFixture test) {
    ByteBuf marker = marker(1, (short) 1, ControlRecord.Type.COMMIT, 0);
    ErrorCode error =
        test.log
            .append(marker, 0, PartitionLogFixture.NOW, AppendOrigin.EPOCH_BUMPING_COORDINATOR)
            .error();
    marker.release();
    return error;
  }

  @Test
  void rebuildsProducerStateFromLogIfSnapshotIsCorrupt() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root, "segment.bytes", "300")) {
      for (int i = 0; i < 10; i++) {
        test.append(PartitionLogFixture.producerBatch(9, 0, i, false, "v" + i));
      }
      test.log.close();
      for (String name : test.files()) {
        if (name.endsWith(".snapshot")) {
          byte[] bytes = Files.readAllBytes(test.directory.resolve(name));
          bytes[bytes.length - 1] ^= 1;
          Files.write(test.directory.resolve(name), bytes);
        }
      }
      test.restart();
      assertTrue(test.append(PartitionLogFixture.producerBatch(9, 0, 9, false, "v9")).duplicate());
      assertTrue(
          test.append(PartitionLogFixture.producerBatch(9, 0, 10, false, "v10")).isAppended());
      assertFalse(test.files().contains("00000000000000000003.snapshot.tmp"));
    }
  }

  private static void appendMarker(
      PartitionLogFixture test, long producerId, ControlRecord.Type type, int coordinatorEpoch) {
    ByteBuf marker = marker(producerId, type, coordinatorEpoch);
    assertTrue(
        test.log.append(marker, 0, PartitionLogFixture.NOW, AppendOrigin.COORDINATOR).isAppended());
    marker.release();
    test.log.updateHighWatermark(test.log.logEndOffset());
  }

  private static ByteBuf marker(long producerId, ControlRecord.Type type, int coordinatorEpoch) {
    return marker(producerId, (short) 0, type, coordinatorEpoch);
  }

  private static ByteBuf marker(
      long producerId, short epoch, ControlRecord.Type type, int coordinatorEpoch) {
    ByteBuf buf = Unpooled.directBuffer();
    new RecordBatchBuilder(buf)
        .producer(producerId, epoch, -1, true)
        .marker(PartitionLogFixture.NOW, new ControlRecord(type, coordinatorEpoch))
        .finish();
    return buf;
  }
}
