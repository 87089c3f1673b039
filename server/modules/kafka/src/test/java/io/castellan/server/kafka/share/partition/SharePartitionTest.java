package io.castellan.server.kafka.share.partition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the interaction between members, the partition leader and the share coordinator. */
class SharePartitionTest {
  private static final int LOCK_MS = 1_000;
  private static final byte ACCEPT = 1;
  private static final byte RELEASE = 2;
  private static final byte RENEW = 4;

  private final List<SharePartitionStateUpdate> writes = new ArrayList<>();
  private final List<ErrorCode> results = new ArrayList<>();
  private boolean deadLettersEnabled;
  private final SharePartition partition =
      newSharePartition(new PersistedSharePartitionState(1, 0, List.of()));
  private long nowMs = 5_000;

  private SharePartition newSharePartition(PersistedSharePartitionState state) {
    SharePartitionConfig config =
        new SharePartitionConfig(
            LOCK_MS,
            100,
            5,
            true,
            false,
            deadLettersEnabled,
            new SharePartitionConfig.AutoOffsetReset.Earliest());
    return new SharePartition(
        new SharePartitionKey("g", new Uuid(0, 1), 0), () -> config, 7, state, writes::add);
  }

  private static SharePartition completeWrite(SharePartition partition, long nowMs) {
    partition.onWritten(ErrorCode.NONE, nowMs);
    return partition;
  }

  private List<AcquiredRecords> acquire(String member, int maxRecords, boolean strictRecordLimit) {
    // The log has three batches of ten records.
    List<RecordBatchOffsetRange> log =
        List.of(
            new RecordBatchOffsetRange(0, 9, false),
            new RecordBatchOffsetRange(10, 19, false),
            new RecordBatchOffsetRange(20, 29, false));
    return partition.acquire(
        new ShareFetchAcquireParams(member, maxRecords, 10, strictRecordLimit),
        partition.fetchOffset(),
        log,
        nowMs);
  }

  private void acknowledge(String member, long first, long last, byte... types) {
    List<Byte> all = new ArrayList<>();
    for (byte type : types) {
      all.add(type);
    }
    partition.acknowledge(
        member, List.of(new AcknowledgementBatch(first, last, all)), results::add, nowMs);
  }

  private static AcquiredRecords records(long first, long last, int deliveryCount) {
    return new AcquiredRecords(first, last, (short) deliveryCount);
  }

  @Test
  void shareFetchAcquiresWholeBatchesExceptInRecordLimitMode() {
    assertEquals(List.of(records(0, 9, 1), records(10, 19, 1)), acquire("a", 12, false));
    assertEquals(List.of(records(20, 22, 1)), acquire("b", 3, true));
    assertEquals(List.of(records(23, 29, 1)), acquire("c", 500, true));
  }

  @Test
  void acknowledgementTakesEffectOnlyAfterItIsPersisted() {
    acquire("a", 10, true);
    acknowledge("a", 0, 9, ACCEPT);
    assertEquals(List.of(), results);
    assertEquals(0, partition.startOffset());

    partition.onWritten(ErrorCode.NONE, nowMs);

    assertEquals(List.of(ErrorCode.NONE), results);
    assertEquals(10, partition.startOffset());
    SharePartitionStateBatch batch =
        new SharePartitionStateBatch(0, 9, RecordState.ACKNOWLEDGED, (short) 1);
    assertEquals(List.of(batch), writes.get(0).batches());
    assertEquals(10, writes.get(0).deliveryCompleteCount());
  }

  @Test
  void recordsStayAcquiredByMemberWhenPersistingAcknowledgementFails() {
    acquire("a", 10, true);
    acknowledge("a", 0, 9, ACCEPT);
    partition.onWritten(ErrorCode.UNKNOWN_SERVER_ERROR, nowMs);

    assertEquals(List.of(ErrorCode.UNKNOWN_SERVER_ERROR), results);
    assertEquals(10, partition.fetchOffset());
    acknowledge("a", 0, 9, ACCEPT);
    partition.onWritten(ErrorCode.NONE, nowMs);
    assertEquals(10, partition.startOffset());
  }

  @Test
  void retriesStateWriteAfterTransientError() {
    acquire("a", 10, true);
    acknowledge("a", 0, 9, ACCEPT);
    assertFalse(partition.onWritten(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, nowMs));
    nowMs = partition.wakeAtMs();
    partition.onTime(nowMs);

    assertEquals(2, writes.size());
    assertTrue(partition.onWritten(ErrorCode.NONE, nowMs));
    assertEquals(List.of(ErrorCode.NONE), results);
  }

  @Test
  void rejectsAcknowledgementOfRecordsNotAcquiredByMember() {
    acquire("a", 5, true);
    acquire("b", 5, true);
    acknowledge("a", 0, 9, ACCEPT);
    acknowledge("b", 0, 4, ACCEPT);
    acknowledge("b", 20, 21, ACCEPT);

    ErrorCode invalid = ErrorCode.INVALID_RECORD_STATE;
    assertEquals(List.of(invalid, invalid, invalid), results);
    assertEquals(List.of(), writes);
  }

  @Test
  void redeliversRecordsAfterLockExpires() {
    acquire("a", 10, true);
    nowMs += LOCK_MS;
    partition.onTime(nowMs);
    acknowledge("a", 0, 9, ACCEPT);
    assertEquals(List.of(ErrorCode.INVALID_RECORD_STATE), results);
    assertTrue(partition.onWritten(ErrorCode.NONE, nowMs));

    assertEquals(List.of(records(0, 9, 2)), acquire("b", 10, true));
    assertEquals(new SharePartition.Stats(10, 1, 10), partition.stats());
  }

  @Test
  void renewExtendsAcquisitionLock() {
    acquire("a", 10, true);
    nowMs += LOCK_MS - 1;
    acknowledge("a", 0, 9, RENEW);
    nowMs += LOCK_MS - 1;
    partition.onTime(nowMs);

    assertEquals(List.of(ErrorCode.NONE), results);
    assertEquals(10, partition.fetchOffset());
  }

  @Test
  void appliesPerOffsetAcknowledgeTypes() {
    acquire("a", 4, true);
    acknowledge("a", 0, 3, ACCEPT, RELEASE, (byte) 3, ACCEPT);
    partition.onWritten(ErrorCode.NONE, nowMs);

    assertEquals(1, partition.startOffset());
    assertEquals(List.of(records(1, 1, 2), records(4, 9, 1)), acquire("b", 7, true));
  }

  @Test
  void repeatedlyReleasedRecordsAreRedeliveredInSmallerBatchesUntilDeliveryLimit() {
    List<List<AcquiredRecords>> all = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      List<AcquiredRecords> acquired = acquire("a", 10, true);
      all.add(acquired);
      for (AcquiredRecords range : acquired) {
        acknowledge("a", range.firstOffset(), range.lastOffset(), RELEASE);
        partition.onWritten(ErrorCode.NONE, nowMs);
      }
    }

    assertEquals(
        List.of(
            List.of(records(0, 9, 1)),
            List.of(records(0, 9, 2)),
            List.of(records(0, 9, 3)),
            List.of(records(0, 4, 4)),
            List.of(records(0, 0, 5))),
        all);
    assertEquals(1, partition.startOffset());
  }

  @Test
  void newLeaderFinishesWritingRejectedRecordsToDeadLetterTopic() {
    deadLettersEnabled = true;
    SharePartition leader = newSharePartition(new PersistedSharePartitionState(1, 0, List.of()));
    List<RecordBatchOffsetRange> log = List.of(new RecordBatchOffsetRange(0, 9, false));
    leader.acquire(new ShareFetchAcquireParams("a", 10, 10, true), 0, log, nowMs);
    leader.acknowledge(
        "a", List.of(new AcknowledgementBatch(0, 9, List.of((byte) 3))), results::add, nowMs);
    assertEquals(
        List.of(),
        leader.pollDeadLetters(),
        "no dead letters before the ARCHIVING state is persisted");

    DeadLetterOffsetRange all = new DeadLetterOffsetRange(0, 9, (short) 1, true);
    assertEquals(List.of(all), completeWrite(leader, nowMs).pollDeadLetters());
    assertEquals(List.of(), leader.pollDeadLetters(), "once");
    assertEquals(List.of(ErrorCode.NONE), results);
    assertEquals(0, leader.startOffset());
    assertFalse(leader.isIdle());

    SharePartition newLeader =
        newSharePartition(new PersistedSharePartitionState(1, 0, writes.get(0).batches()));
    assertEquals(10, newLeader.pollDeadLetters().get(0).lastOffset() + 1);
    newLeader.onDeadLettersWritten(all, nowMs);
    assertEquals(10, completeWrite(newLeader, nowMs).startOffset());
    assertTrue(newLeader.isIdle());
  }

  @Test
  void gapAcknowledgementsAreNotSentToDeadLetterTopic() {
    deadLettersEnabled = true;
    SharePartition leader = newSharePartition(new PersistedSharePartitionState(1, 0, List.of()));
    List<RecordBatchOffsetRange> log = List.of(new RecordBatchOffsetRange(0, 9, false));
    leader.acquire(new ShareFetchAcquireParams("a", 10, 10, true), 0, log, nowMs);
    leader.acknowledge(
        "a",
        List.of(new AcknowledgementBatch(0, 9, List.of(AcknowledgementBatch.GAP))),
        results::add,
        nowMs);
    assertEquals(List.of(), completeWrite(leader, nowMs).pollDeadLetters());
    assertEquals(10, leader.startOffset());
  }

  @Test
  void newLeaderResumesFromPersistedState() {
    SharePartition newLeader =
        newSharePartition(
            new PersistedSharePartitionState(
                1,
                3,
                List.of(new SharePartitionStateBatch(5, 8, RecordState.ACKNOWLEDGED, (short) 1))));
    List<RecordBatchOffsetRange> log = List.of(new RecordBatchOffsetRange(0, 9, false));

    assertEquals(3, newLeader.fetchOffset());
    assertEquals(
        List.of(records(3, 4, 1), records(9, 9, 1)),
        newLeader.acquire(new ShareFetchAcquireParams("a", 10, 10, true), 3, log, nowMs));
  }
}
