package io.castellan.server.kafka.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.ControlRecord;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a batch that starts a transaction must be verified with the transaction coordinator
 * (KIP-890).
 */
class TxnGuardTest {
  private static final long PRODUCER = 7;

  @TempDir Path root;

  @Test
  void transactionStartsOnlyAfterVerification() throws Exception {
    try (TestLog test = TestLog.create(root)) {
      TxnGuard first = new TxnGuard();
      assertEquals(ErrorCode.INVALID_TXN_STATE, append(test, 0, first));
      assertTrue(first.isRaised());
      assertEquals(ErrorCode.NONE, append(test, 0, first));
      TxnGuard second = new TxnGuard();
      assertEquals(ErrorCode.NONE, append(test, 1, second));
      assertFalse(second.isRaised(), "a batch in an open transaction needs no verification");
    }
  }

  @Test
  void rejectsBatchWhoseTransactionEndedDuringVerification() throws Exception {
    try (TestLog test = TestLog.create(root)) {
      TxnGuard late = new TxnGuard();
      append(test, 0, late);
      end(test);
      TxnGuard next = new TxnGuard();
      append(test, 0, next);
      assertEquals(ErrorCode.INVALID_TXN_STATE, append(test, 0, late));
      assertEquals(ErrorCode.NONE, append(test, 0, next));
    }
  }

  /**
   * A producer may start its next transaction before the markers of the previous one are written.
   */
  @Test
  void epochBumpMarkerKeepsNextTransactionsVerification() throws Exception {
    try (TestLog test = TestLog.create(root)) {
      TxnGuard first = new TxnGuard();
      append(test, 0, first);
      assertEquals(ErrorCode.NONE, append(test, 0, first));
      TxnGuard next = new TxnGuard();
      assertEquals(ErrorCode.INVALID_TXN_STATE, append(test, 1, 0, next));
      end(test, 1, AppendOrigin.RAISING_COORDINATOR);
      assertEquals(ErrorCode.NONE, append(test, 1, 0, next));
    }
  }

  @Test
  void olderEpochBatchDoesNotReplacePendingVerification() throws Exception {
    try (TestLog test = TestLog.create(root)) {
      TxnGuard next = new TxnGuard();
      assertEquals(ErrorCode.INVALID_TXN_STATE, append(test, 1, 0, next));
      assertEquals(ErrorCode.INVALID_PRODUCER_EPOCH, append(test, 0, new TxnGuard()));
      assertEquals(ErrorCode.NONE, append(test, 1, 0, next));
    }
  }

  @Test
  void rejectsSecondBatchVerifiedBeforeFirst() throws Exception {
    try (TestLog test = TestLog.create(root)) {
      TxnGuard first = new TxnGuard();
      TxnGuard second = new TxnGuard();
      append(test, 0, first);
      append(test, 1, second);
      assertEquals(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER, append(test, 1, second));
      assertEquals(ErrorCode.NONE, append(test, 0, first));
      assertEquals(ErrorCode.NONE, append(test, 1, second));
    }
  }

  /** Covers a producer's first transaction and a later one that continues its sequence. */
  @Test
  void inFlightBatchesAreAppendedInSequenceOrder() throws Exception {
    try (TestLog test = TestLog.create(root)) {
      for (int next = 0; next < 6; next += 3) {
        TxnGuard first = new TxnGuard();
        TxnGuard second = new TxnGuard();
        TxnGuard third = new TxnGuard();
        append(test, next, first);
        append(test, next + 1, second);
        assertEquals(ErrorCode.NONE, append(test, next, first));
        append(test, next + 2, third);
        assertTrue(third.isRaised(), "the third batch must be retried after the second");
        assertEquals(ErrorCode.NONE, append(test, next + 1, second));
        assertEquals(ErrorCode.NONE, append(test, next + 2, third));
        TxnGuard last = new TxnGuard();
        assertEquals(ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER, append(test, next + 4, last));
        assertFalse(last.isRaised(), "no earlier batch awaits verification");
        end(test);
      }
    }
  }

  @Test
  void leaderChangeInvalidatesGuard() throws Exception {
    try (TestLog test = TestLog.create(root)) {
      TxnGuard guard = new TxnGuard();
      append(test, 0, guard);
      test.log.becomeLeader(3);
      assertEquals(ErrorCode.INVALID_TXN_STATE, append(test, 0, guard));
    }
  }

  private static ErrorCode append(TestLog test, int sequence, TxnGuard guard) {
    return append(test, 0, sequence, guard);
  }

  private static ErrorCode append(TestLog test, int epoch, int sequence, TxnGuard guard) {
    ByteBuf batch = TestLog.produced(PRODUCER, epoch, sequence, true, "value");
    try {
      ErrorCode error = test.log.stage(batch, 0, TestLog.NOW, AppendOrigin.CLIENT, guard).error();
      test.log.commit(TestLog.NOW);
      return error;
    } finally {
      batch.release();
    }
  }

  private static void end(TestLog test) {
    end(test, 0, AppendOrigin.COORDINATOR);
  }

  private static void end(TestLog test, int epoch, AppendOrigin origin) {
    ByteBuf marker = Unpooled.directBuffer();
    new RecordBatchBuilder(marker)
        .producer(PRODUCER, (short) epoch, RecordBatch.NO_SEQUENCE, true)
        .marker(TestLog.NOW, new ControlRecord(ControlRecord.Type.ABORT, 0))
        .finish();
    try {
      assertTrue(test.log.append(marker, 0, TestLog.NOW, origin).isAppended());
    } finally {
      marker.release();
    }
  }
}
