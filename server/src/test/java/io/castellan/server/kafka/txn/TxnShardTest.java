package io.castellan.server.kafka.txn;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.CapturedLog;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.shard.CoordinatorRecord;
import io.castellan.server.kafka.shard.Effects;
import io.castellan.server.kafka.shard.PendingRecords;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests producer epochs, transaction timeouts and transactional id expiration. */
class TxnShardTest {
  private static final TopicPartition T0 = new TopicPartition("t", 0);
  private static final TxnSettings SETTINGS = new TxnSettings(1_000, 50_000, 10_000);
  private static final short NONE = -1;

  private final List<TxnMarkers> sent = new ArrayList<>();
  private TxnShard shard = new TxnShard(SETTINGS, sent::add, () -> true);

  /** The last record appended to the log. */
  private @Nullable CoordinatorRecord last;

  private long nowMs = 1_000_000;
  private long nextProducerId = 70;

  private void carryOut(Effects out) {
    out.answers().forEach(Runnable::run);
    for (Effects.Append append : out.appends()) {
      last = append.records().get(0);
      Effects next = new Effects();
      append.whenCommitted().onCommitted(ErrorCode.NONE, nowMs, next);
      carryOut(next);
    }
  }

  /**
   * Sends InitProducerId as the handler does, retrying with a spare producer id if one is needed.
   */
  private String init(long producerId, int epoch) {
    InitRequest request = new InitRequest("x", 3_000, producerId, (short) epoch, -1);
    EpochGrant result = init(request);
    if (result.wantsId()) {
      result = init(request.withSpare(nextProducerId++));
    }
    return text(result);
  }

  private static String text(EpochGrant granted) {
    return granted.error() == ErrorCode.NONE
        ? granted.producerId() + " " + granted.epoch()
        : granted.error().name();
  }

  private EpochGrant init(InitRequest request) {
    AtomicReference<EpochGrant> told = new AtomicReference<>();
    Effects out = new Effects();
    shard.init(request, told::set, nowMs, out);
    carryOut(out);
    return Objects.requireNonNull(told.get());
  }

  private ErrorCode begin(long producerId, int epoch) {
    return begin(producerId, epoch, false);
  }

  private ErrorCode begin(long producerId, int epoch, boolean raising) {
    AtomicReference<ErrorCode> told = new AtomicReference<>();
    Effects out = new Effects();
    TxnProducer producer = new TxnProducer("x", producerId, (short) epoch);
    shard.addPartitions(producer, List.of(T0), raising, told::set, nowMs, out);
    carryOut(out);
    return Objects.requireNonNull(told.get());
  }

  /** Sends a transaction V2 EndTxn request. */
  private String end(long producerId, int epoch, boolean committed) {
    EndRequest request =
        new EndRequest(new TxnProducer("x", producerId, (short) epoch), committed, true);
    EpochGrant granted = end(request);
    return text(granted.wantsId() ? end(request.withSpare(nextProducerId++)) : granted);
  }

  private EpochGrant end(EndRequest request) {
    AtomicReference<EpochGrant> told = new AtomicReference<>();
    Effects out = new Effects();
    shard.end(request, told::set, nowMs, out);
    carryOut(out);
    return Objects.requireNonNull(told.get());
  }

  private void moveCoordinator() {
    sent.clear();
    shard = new TxnShard(SETTINGS, sent::add, () -> true);
    load(Objects.requireNonNull(last));
  }

  private void writeMarkers() {
    for (TxnMarkers markers : List.copyOf(sent)) {
      Effects out = new Effects();
      shard.onMarkers(markers, Map.of(T0, MarkerOutcome.DONE), nowMs, out);
      carryOut(out);
    }
    sent.clear();
  }

  private void pass(long ms) {
    nowMs += ms;
    Effects out = new Effects();
    shard.onTime(nowMs, out);
    carryOut(out);
  }

  @Test
  void producerCanBumpItsEpochUnlessFenced() {
    assertEquals("70 0", init(-1, NONE));
    assertEquals("70 1", init(70, 0));
    assertEquals("70 1", init(70, 0), "a retry returns the same epoch");
    assertEquals("70 2", init(-1, NONE), "a new producer gets the next epoch");
    assertEquals("PRODUCER_FENCED", init(70, 1));
    assertEquals("PRODUCER_FENCED", init(71, 2));
  }

  @Test
  void rotatesProducerIdWhenEpochIsExhausted() {
    store(Transaction.none("x", 9, (short) 32_765, 3_000, nowMs));
    assertEquals("9 32766", init(-1, NONE));
    assertEquals("70 0", init(9, 32_766));
    assertEquals("70 0", init(9, 32_766), "a retry returns the same producer id");
    assertEquals(ErrorCode.INVALID_PRODUCER_ID_MAPPING, begin(9, 32_766));
  }

  @Test
  void reservesMaximumEpochForFencing() {
    store(Transaction.none("x", 9, (short) 32_766, 3_000, nowMs));
    assertEquals(ErrorCode.NONE, begin(9, 32_766));
    pass(5_000);
    assertEquals(Short.MAX_VALUE, sent.get(0).epoch());
    writeMarkers();
    assertEquals("70 0", init(-1, NONE));
  }

  @Test
  void abortsTimedOutTransactionAndFencesProducer() {
    assertEquals("70 0", init(-1, NONE));
    assertEquals(ErrorCode.NONE, begin(70, 0));
    pass(2_900);
    assertTrue(sent.isEmpty());
    pass(1_100);
    assertEquals(1, sent.get(0).epoch());
    assertEquals(ErrorCode.PRODUCER_FENCED, begin(70, 0));
    writeMarkers();
    assertEquals(TxnState.COMPLETE_ABORT, Objects.requireNonNull(shard.transaction("x")).state());
  }

  @Test
  void expiresUnusedTransactionalId() {
    assertEquals("70 0", init(-1, NONE));
    pass(49_000);
    assertEquals(70, Objects.requireNonNull(shard.transaction("x")).producerId());
    pass(11_000);
    assertNull(shard.transaction("x"));
    assertEquals("71 0", init(-1, NONE));
  }

  @Test
  void logsExpiredTransactionalIds() {
    try (CapturedLog log = new CapturedLog(TxnUpkeep.class)) {
      assertEquals("70 0", init(-1, NONE));
      pass(60_000);
      assertEquals(
          List.of(
              "Deleted transactional ids that were unused for transactional.id.expiration.ms"
                  + " count=1 expirationMs=50000 ids=[x]"),
          log.lines());
    }
  }

  @Test
  void endTxnBumpsEpochAndRetriesReturnSameResult() {
    assertEquals("70 0", init(-1, NONE));
    assertEquals(ErrorCode.NONE, begin(70, 0, true));
    assertEquals("70 1", end(70, 0, true));
    assertEquals(1, sent.get(0).epoch(), "the marker carries the bumped epoch");
    assertEquals("70 1", end(70, 0, true), "retry while the markers are being written");
    assertEquals("INVALID_TXN_STATE", end(70, 0, false), "cannot abort a committed transaction");
    writeMarkers();
    assertEquals("70 1", end(70, 0, true), "retry after the markers are written");
    moveCoordinator();
    assertEquals("70 1", end(70, 0, true), "retry at a new coordinator");
    assertEquals(ErrorCode.PRODUCER_FENCED, begin(70, 0, true));
    assertEquals(ErrorCode.NONE, begin(70, 1, true));
    assertEquals("70 2", end(70, 1, false));
    writeMarkers();
    assertEquals("70 3", end(70, 2, false), "an abort without an open transaction bumps the epoch");
    assertEquals(
        "INVALID_TXN_STATE", end(70, 3, true), "cannot commit without an open transaction");
    assertEquals("70 4", init(70, 3));
  }

  @Test
  void fencedProducerNeverReceivesSuccessorEpoch() {
    assertEquals("70 0", init(-1, NONE));
    assertEquals(ErrorCode.NONE, begin(70, 0, true));
    pass(5_000);
    assertEquals("PRODUCER_FENCED", end(70, 0, false), "the transaction timed out");
    writeMarkers();
    assertEquals("PRODUCER_FENCED", end(70, 0, false));
    moveCoordinator();
    assertEquals("PRODUCER_FENCED", end(70, 0, false));

    assertEquals("70 3", init(-1, NONE));
    assertEquals("70 4", init(-1, NONE), "a successor that uses transaction V1");
    assertEquals(ErrorCode.NONE, begin(70, 4));
    assertEquals(
        "70 4", text(end(new EndRequest(new TxnProducer("x", 70, (short) 4), true, false))));
    assertEquals("PRODUCER_FENCED", end(70, 3, true));
    writeMarkers();
    assertEquals("PRODUCER_FENCED", end(70, 3, true));
  }

  @Test
  void endTxnAtMaximumEpochRotatesProducerId() {
    store(Transaction.none("x", 9, Transaction.LAST_EPOCH, 3_000, nowMs));
    assertEquals(ErrorCode.NONE, begin(9, Transaction.LAST_EPOCH, true));
    assertEquals("70 0", end(9, Transaction.LAST_EPOCH, true));
    assertEquals(9, sent.get(0).producerId());
    assertEquals(Short.MAX_VALUE, sent.get(0).epoch());
    moveCoordinator();
    assertEquals("70 0", end(9, Transaction.LAST_EPOCH, true), "retry at a new coordinator");
    writeMarkers();
    assertEquals("70 0", end(9, Transaction.LAST_EPOCH, true));
    moveCoordinator();
    assertEquals("70 0", end(9, Transaction.LAST_EPOCH, true));
    assertEquals(ErrorCode.NONE, begin(70, 0, true));
    assertEquals("70 1", end(70, 0, true));
  }

  @Test
  void coordinatorCanAbortTransactionAtMaximumEpoch() {
    store(Transaction.none("x", 9, Transaction.LAST_EPOCH, 3_000, nowMs));
    assertEquals(ErrorCode.NONE, begin(9, Transaction.LAST_EPOCH, true));
    pass(5_000);
    assertEquals(Short.MAX_VALUE, sent.get(0).epoch());
    assertEquals("PRODUCER_FENCED", end(9, Transaction.LAST_EPOCH, false));
    writeMarkers();
    assertEquals(TxnState.COMPLETE_ABORT, Objects.requireNonNull(shard.transaction("x")).state());
    assertEquals("PRODUCER_FENCED", end(9, Transaction.LAST_EPOCH, false));
    assertEquals("70 0", init(-1, NONE));
  }

  @Test
  void unreadableRecordDoesNotDeleteTransaction() {
    assertEquals("70 0", init(-1, NONE));
    assertEquals(ErrorCode.NONE, begin(70, 0));
    CoordinatorRecord known = Objects.requireNonNull(last);
    ByteBuffer ofLaterVersion = ByteBuffer.wrap(new byte[] {0, 9, 1, 2, 3});
    assertThrows(
        RuntimeException.class,
        () -> shard.replay(ByteBuffer.wrap(known.key()), ofLaterVersion, nowMs));
    assertEquals(TxnState.ONGOING, Objects.requireNonNull(shard.transaction("x")).state());
  }

  @Test
  void commitsTransactionWithTenThousandPartitions() {
    assertEquals("70 0", init(-1, NONE));
    Set<TopicPartition> all = new HashSet<>();
    for (int i = 0; i < 10_000; i++) {
      all.add(new TopicPartition("topic-" + i / 1000, i % 1000));
    }
    Effects added = new Effects();
    List<ErrorCode> told = new ArrayList<>();
    TxnProducer producer = new TxnProducer("x", 70, (short) 0);
    shard.addPartitions(producer, all, false, told::add, nowMs, added);
    carryOut(added);
    assertEquals(List.of(ErrorCode.NONE), told);
    assertEquals(ErrorCode.NONE, end(new EndRequest(producer, true, false)).error());
    int size = Objects.requireNonNull(Objects.requireNonNull(last).value()).length;
    assertTrue(size < 100_000, "record size in bytes: " + size);

    moveCoordinator();
    assertEquals(
        all, sent.get(0).partitions(), "the new coordinator sends markers to all partitions");
    Map<TopicPartition, MarkerOutcome> outcomes = new HashMap<>();
    all.forEach(
        partition ->
            outcomes.put(
                partition, partition.partition() == 7 ? MarkerOutcome.LATER : MarkerOutcome.DONE));
    Effects some = new Effects();
    shard.onMarkers(sent.remove(0), outcomes, nowMs, some);
    carryOut(some);
    pass(100);
    assertEquals(10, sent.get(0).partitions().size(), "only the failed partitions are retried");
    outcomes.replaceAll((partition, outcome) -> MarkerOutcome.DONE);
    Effects rest = new Effects();
    shard.onMarkers(sent.remove(0), outcomes, nowMs, rest);
    carryOut(rest);
    assertEquals(TxnState.COMPLETE_COMMIT, Objects.requireNonNull(shard.transaction("x")).state());
  }

  private void store(Transaction transaction) {
    load(TxnRecords.of(transaction, false));
    assertEquals(transaction, shard.transaction("x"));
  }

  private void load(CoordinatorRecord record) {
    shard.replay(
        ByteBuffer.wrap(record.key()),
        ByteBuffer.wrap(Objects.requireNonNull(record.value())),
        nowMs);
    Effects out = new Effects();
    shard.onLoaded(1, PendingRecords.NONE, nowMs, out);
    carryOut(out);
  }
}
