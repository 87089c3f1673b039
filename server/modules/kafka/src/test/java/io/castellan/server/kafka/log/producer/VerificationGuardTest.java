package io.castellan.server.kafka.log.producer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.ControlRecord;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.server.kafka.log.PartitionLogFixture;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a batch that starts a transaction must be verified with the transaction coordinator
 * (KIP-890).
 */
class VerificationGuardTest {
  private static final long PRODUCER = 7;

  @TempDir Path root;

  @Test
  void transactionStartsOnlyAfterVerification() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      VerificationGuard first = new VerificationGuard();
      assertEquals(ErrorCode.INVALID_TXN_STATE, append(test, 0, first));
      assertTrue(first.isVerificationRequired());
      assertEquals(ErrorCode.NONE, append(test, 0, first));
      VerificationGuard second = new VerificationGuard();
      assertEquals(ErrorCode.NONE, append(test, 1, second));
      assertFalse(
          second.isVerificationRequired(), "a batch in an open transaction needs no verification");
    }
  }

  @Test
  void rejectsBatchWhoseTransactionEndedDuringVerification() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      VerificationGuard late = new VerificationGuard();
      append(test, 0, late);
      appendMarker(test);
      VerificationGuard next = new VerificationGuard();
      append(test, 0, next);
      assertEquals(ErrorCode.INVALID_TXN_STATE, append(test, 0, late));
      assertEquals(ErrorCode.NONE, append(test, 0, next));
    }
  }

  /**
   * A producer may start its next transaction before the markers of the previous one are written.
   */
  @Test
  void verificationOfNextTransactionSurvivesMarkerThatBumpsProducerEpoch() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      VerificationGuard first = new VerificationGuard();
      append(test, 0, first);
      assertEquals(ErrorCode.NONE, append(test, 0, first));
      VerificationGuard next = new VerificationGuard();
      assertEquals(ErrorCode.INVALID_TXN_STATE, append(test, 1, 0, next));
      appendMarker(test, 1, AppendOrigin.EPOCH_BUMPING_COORDINATOR);
      assertEquals(ErrorCode.NONE, append(test, 1, 0, next));
    }
  }

  @Test
  void batchWithOlderProducerEpochDoesNotCancelPendingTransactionVerification() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      VerificationGuard next = new VerificationGuard();
      assertEquals(ErrorCode.INVALID_TXN_STATE, append(test, 1, 0, next));
      assertEquals(ErrorCode.INVALID_PRODUCER_EPOCH, append(test, 0, new VerificationGuard()));
      assertEquals(ErrorCode.NONE, append(test, 1, 0, next));
    }
  }

  @Test
  void rejectsVerifiedTransactionalBatchThatOvertakesEarlierBatch() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      VerificationGuard first = new VerificationGuard();
      VerificationGuard second = new VerificationGuard();
      append(test, 0, first);
      append(test, 1, second);
      assertEquals(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER, append(test, 1, second));
      assertEquals(ErrorCode.NONE, append(test, 0, first));
      assertEquals(ErrorCode.NONE, append(test, 1, second));
    }
  }

  /**
   * Checks that batches are appended in sequence order, both in a producer's first transaction and
   * in a later one that continues its sequence numbers.
   */
  @Test
  void batchesAwaitingTransactionVerificationAreAppendedInSequenceOrder() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      for (int next = 0; next < 6; next += 3) {
        VerificationGuard first = new VerificationGuard();
        VerificationGuard second = new VerificationGuard();
        VerificationGuard third = new VerificationGuard();
        append(test, next, first);
        append(test, next + 1, second);
        assertEquals(ErrorCode.NONE, append(test, next, first));
        append(test, next + 2, third);
        assertTrue(
            third.isVerificationRequired(), "the third batch must be retried after the second");
        assertEquals(ErrorCode.NONE, append(test, next + 1, second));
        assertEquals(ErrorCode.NONE, append(test, next + 2, third));
        VerificationGuard last = new VerificationGuard();
        assertEquals(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER, append(test, next + 4, last));
        assertFalse(last.isVerificationRequired(), "no earlier batch awaits verification");
        appendMarker(test);
      }
    }
  }

  @Test
  void leaderChangeMakesTheProducerRetryAPendingVerification() throws Exception {
    try (PartitionLogFixture test = PartitionLogFixture.create(root)) {
      VerificationGuard guard = new VerificationGuard();
      append(test, 0, guard);
      test.log.becomeLeader(3);
      assertEquals(ErrorCode.NOT_LEADER_OR_FOLLOWER, append(test, 0, guard));
      VerificationGuard retry = new VerificationGuard();
      append(test, 0, retry);
      assertTrue(retry.isVerificationRequired());
      assertEquals(ErrorCode.NONE, append(test, 0, retry));
    }
  }

  private static ErrorCode append(PartitionLogFixture test, int sequence, VerificationGuard guard) {
    return append(test, 0, sequence, guard);
  }

  private static ErrorCode append(
      PartitionLogFixture test, int epoch, int sequence, VerificationGuard guard) {
    ByteBuf batch = PartitionLogFixture.producerBatch(PRODUCER, epoch, sequence, true, "value");
    try {
      ErrorCode error =
          test.log.stage(batch, 0, PartitionLogFixture.NOW, AppendOrigin.CLIENT, guard).error();
      test.log.commit(PartitionLogFixture.NOW);
      return error;
    } finally {
      batch.release();
    }
  }

  private static void appendMarker(PartitionLogFixture test) {
    appendMarker(test, 0, AppendOrigin.COORDINATOR);
  }

  private static void appendMarker(PartitionLogFixture test, int epoch, AppendOrigin origin) {
    ByteBuf marker = Unpooled.directBuffer();
    new RecordBatchBuilder(marker)
        .producer(PRODUCER, (short) epoch, RecordBatch.NO_SEQUENCE, true)
        .marker(PartitionLogFixture.NOW, new ControlRecord(ControlRecord.Type.ABORT, 0))
        .finish();
    try {
      assertTrue(test.log.append(marker, 0, PartitionLogFixture.NOW, origin).isAppended());
    } finally {
      marker.release();
    }
  }
}
