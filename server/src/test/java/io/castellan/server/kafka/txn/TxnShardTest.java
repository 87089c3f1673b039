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

/** Who gets which epoch, and how long a transactional id and its transactions last. */
class TxnShardTest {
  private static final TopicPartition T0 = new TopicPartition("t", 0);
  private static final TxnSettings SETTINGS = new TxnSettings(1_000, 50_000, 10_000);
  private static final short NONE = -1;

  private final List<TxnMarkers> sent = new ArrayList<>();
  private TxnShard shard = new TxnShard(SETTINGS, sent::add, () -> true);

  /** As the log has it. */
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

  /** As the handler does it: with a new producer id when one is wanted. */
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

  /** In the second version of transactions. */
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
  void aProducerGoesOnUnlessAnotherHasTakenItsPlace() {
    assertEquals("70 0", init(-1, NONE));
    assertEquals("70 1", init(70, 0));
    assertEquals("70 1", init(70, 0), "the same request again");
    assertEquals("70 2", init(-1, NONE), "another one");
    assertEquals("PRODUCER_FENCED", init(70, 1));
    assertEquals("PRODUCER_FENCED", init(71, 2));
  }

  @Test
  void aProducerIdWhoseEpochsAreUsedUpIsReplaced() {
    store(Transaction.none("x", 9, (short) 32_765, 3_000, nowMs));
    assertEquals("9 32766", init(-1, NONE));
    assertEquals("70 0", init(9, 32_766));
    assertEquals("70 0", init(9, 32_766), "the same request again");
    assertEquals(ErrorCode.INVALID_PRODUCER_ID_MAPPING, begin(9, 32_766));
  }

  @Test
  void theLastEpochOfAllIsForFencing() {
    store(Transaction.none("x", 9, (short) 32_766, 3_000, nowMs));
    assertEquals(ErrorCode.NONE, begin(9, 32_766));
    pass(5_000);
    assertEquals(Short.MAX_VALUE, sent.get(0).epoch());
    writeMarkers();
    assertEquals("70 0", init(-1, NONE));
  }

  @Test
  void aTransactionThatIsOpenForTooLongIsAbortedAndItsProducerFenced() {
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
  void anIdThatNobodyUsesIsForgotten() {
    assertEquals("70 0", init(-1, NONE));
    pass(49_000);
    assertEquals(70, Objects.requireNonNull(shard.transaction("x")).producerId());
    pass(11_000);
    assertNull(shard.transaction("x"));
    assertEquals("71 0", init(-1, NONE));
  }

  @Test
  void anExpiredIdIsLogged() {
    try (CapturedLog log = new CapturedLog(TxnUpkeep.class)) {
      assertEquals("70 0", init(-1, NONE));
      pass(60_000);
      assertEquals(
          List.of(
              "Deleted transactional ids that were unused for transactional.id.expiration.ms count=1 expirationMs=50000 ids=[x]"),
          log.lines());
    }
  }

  @Test
  void everyEndGivesTheNextEpochAndSaysSoAgain() {
    assertEquals("70 0", init(-1, NONE));
    assertEquals(ErrorCode.NONE, begin(70, 0, true));
    assertEquals("70 1", end(70, 0, true));
    assertEquals(1, sent.get(0).epoch(), "nothing late gets in behind the marker");
    assertEquals("70 1", end(70, 0, true), "again, while the partitions are told");
    assertEquals("INVALID_TXN_STATE", end(70, 0, false), "it is committed");
    writeMarkers();
    assertEquals("70 1", end(70, 0, true), "again, when they have been told");
    moveCoordinator();
    assertEquals("70 1", end(70, 0, true), "again, at another coordinator");
    assertEquals(ErrorCode.PRODUCER_FENCED, begin(70, 0, true));
    assertEquals(ErrorCode.NONE, begin(70, 1, true));
    assertEquals("70 2", end(70, 1, false));
    writeMarkers();
    assertEquals("70 3", end(70, 2, false), "whatever of it may be under way");
    assertEquals("INVALID_TXN_STATE", end(70, 3, true), "there is nothing to be committed");
    assertEquals("70 4", init(70, 3));
  }

  @Test
  void aFencedProducerIsNeverGivenWhatItsSuccessorHas() {
    assertEquals("70 0", init(-1, NONE));
    assertEquals(ErrorCode.NONE, begin(70, 0, true));
    pass(5_000);
    assertEquals("PRODUCER_FENCED", end(70, 0, false), "its transaction was open for too long");
    writeMarkers();
    assertEquals("PRODUCER_FENCED", end(70, 0, false));
    moveCoordinator();
    assertEquals("PRODUCER_FENCED", end(70, 0, false));

    assertEquals("70 3", init(-1, NONE));
    assertEquals("70 4", init(-1, NONE), "a successor, which keeps its epoch");
    assertEquals(ErrorCode.NONE, begin(70, 4));
    assertEquals(
        "70 4", text(end(new EndRequest(new TxnProducer("x", 70, (short) 4), true, false))));
    assertEquals("PRODUCER_FENCED", end(70, 3, true));
    writeMarkers();
    assertEquals("PRODUCER_FENCED", end(70, 3, true));
  }

  @Test
  void theEndOfTheLastEpochGivesANewProducerId() {
    store(Transaction.none("x", 9, Transaction.LAST_EPOCH, 3_000, nowMs));
    assertEquals(ErrorCode.NONE, begin(9, Transaction.LAST_EPOCH, true));
    assertEquals("70 0", end(9, Transaction.LAST_EPOCH, true));
    assertEquals(9, sent.get(0).producerId());
    assertEquals(Short.MAX_VALUE, sent.get(0).epoch());
    moveCoordinator();
    assertEquals("70 0", end(9, Transaction.LAST_EPOCH, true), "again, at another coordinator");
    writeMarkers();
    assertEquals("70 0", end(9, Transaction.LAST_EPOCH, true));
    moveCoordinator();
    assertEquals("70 0", end(9, Transaction.LAST_EPOCH, true));
    assertEquals(ErrorCode.NONE, begin(70, 0, true));
    assertEquals("70 1", end(70, 0, true));
  }

  @Test
  void aTransactionOfTheLastEpochCanBeAbortedOverItsProducersHead() {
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
  void aRecordThatCannotBeReadForgetsNoTransaction() {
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
  void aTransactionMayHaveTenThousandPartitions() {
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
    assertTrue(size < 100_000, "bytes of its record: " + size);

    moveCoordinator();
    assertEquals(all, sent.get(0).partitions(), "who takes over tells all of them");
    Map<TopicPartition, MarkerOutcome> outcomes = new HashMap<>();
    all.forEach(
        partition ->
            outcomes.put(
                partition, partition.partition() == 7 ? MarkerOutcome.LATER : MarkerOutcome.DONE));
    Effects some = new Effects();
    shard.onMarkers(sent.remove(0), outcomes, nowMs, some);
    carryOut(some);
    pass(100);
    assertEquals(10, sent.get(0).partitions().size(), "only those that did not answer");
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
