package io.castellan.server.kafka.txn.core;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.coordinator.CoordinatorRecord;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.coordinator.OpenTxnKeys;
import io.castellan.server.logging.LoggerCapture;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests producer epochs, transaction timeouts and transactional id expiration. */
class TransactionCoordinatorShardTest {
  private static final TopicPartition T0 = new TopicPartition("t", 0);
  private static final TxnCoordinatorOptions OPTIONS =
      new TxnCoordinatorOptions(1_000, 50_000, 10_000);
  private static final short NO_EPOCH = -1;

  private final List<TxnMarkers> sent = new ArrayList<>();
  private TransactionCoordinatorShard shard = newShard();

  /** The last record appended to the log. */
  private @Nullable CoordinatorRecord lastRecord;

  private long nowMs = 1_000_000;
  private long nextProducerId = 70;

  private TransactionCoordinatorShard newShard() {
    return new TransactionCoordinatorShard(OPTIONS, sent::add, this::supplyProducerId, () -> 1);
  }

  private void supplyProducerId(String transactionalId) {
    CoordinatorResult out = new CoordinatorResult();
    shard.onProducerId(transactionalId, nextProducerId++, nowMs, out);
    applyEffects(out);
  }

  private void applyEffects(CoordinatorResult out) {
    out.responses().forEach(Runnable::run);
    for (CoordinatorResult.Append append : out.appends()) {
      lastRecord = append.records().get(0);
      CoordinatorResult next = new CoordinatorResult();
      append.whenCommitted().onCommitted(ErrorCode.NONE, nowMs, next);
      applyEffects(next);
    }
  }

  /**
   * Sends InitProducerId like the broker's request handler: if the coordinator needs a new producer
   * id, allocates one and sends the request again.
   */
  private String init(long producerId, int epoch) {
    InitProducerIdParams request =
        new InitProducerIdParams("x", 3_000, producerId, (short) epoch, -1);
    ProducerIdAndEpochResult result = init(request);
    if (result.needsProducerId()) {
      result = init(request.withSpareProducerId(nextProducerId++));
    }
    return text(result);
  }

  private static String text(ProducerIdAndEpochResult result) {
    return result.error() == ErrorCode.NONE
        ? result.producerId() + " " + result.epoch()
        : result.error().name();
  }

  private ProducerIdAndEpochResult init(InitProducerIdParams request) {
    AtomicReference<ProducerIdAndEpochResult> response = new AtomicReference<>();
    CoordinatorResult out = new CoordinatorResult();
    shard.initProducerId(request, response::set, nowMs, out);
    applyEffects(out);
    return Objects.requireNonNull(response.get());
  }

  private ErrorCode addPartition(long producerId, int epoch) {
    return addPartition(producerId, epoch, false);
  }

  private ErrorCode addPartition(long producerId, int epoch, boolean bumpsEpoch) {
    AtomicReference<ErrorCode> response = new AtomicReference<>();
    CoordinatorResult out = new CoordinatorResult();
    TxnProducer producer = new TxnProducer("x", producerId, (short) epoch);
    shard.addPartitions(producer, List.of(T0), bumpsEpoch, response::set, nowMs, out);
    applyEffects(out);
    return Objects.requireNonNull(response.get());
  }

  /** Sends a transaction V2 EndTxn request. */
  private String end(long producerId, int epoch, boolean committed) {
    EndTxnParams request =
        new EndTxnParams(new TxnProducer("x", producerId, (short) epoch), committed, true);
    ProducerIdAndEpochResult result = end(request);
    return text(
        result.needsProducerId() ? end(request.withSpareProducerId(nextProducerId++)) : result);
  }

  private ProducerIdAndEpochResult end(EndTxnParams request) {
    AtomicReference<ProducerIdAndEpochResult> response = new AtomicReference<>();
    CoordinatorResult out = new CoordinatorResult();
    shard.endTransaction(request, response::set, nowMs, out);
    applyEffects(out);
    return Objects.requireNonNull(response.get());
  }

  private void failOver() {
    sent.clear();
    shard = newShard();
    load(Objects.requireNonNull(lastRecord));
  }

  private void writeMarkers() {
    for (TxnMarkers markers : List.copyOf(sent)) {
      CoordinatorResult out = new CoordinatorResult();
      shard.onMarkers(markers, Map.of(T0, TxnMarkerOutcome.DONE), nowMs, out);
      applyEffects(out);
    }
    sent.clear();
  }

  private void advanceTime(long ms) {
    nowMs += ms;
    CoordinatorResult out = new CoordinatorResult();
    shard.onTime(nowMs, out);
    applyEffects(out);
  }

  @Test
  void producerCanBumpItsEpochUnlessFenced() {
    assertEquals("70 0", init(-1, NO_EPOCH));
    assertEquals("70 1", init(70, 0));
    assertEquals("70 1", init(70, 0), "a retry returns the same epoch");
    assertEquals("70 2", init(-1, NO_EPOCH), "a new producer gets the next epoch");
    assertEquals("PRODUCER_FENCED", init(70, 1));
    assertEquals("PRODUCER_FENCED", init(71, 2));
  }

  @Test
  void rotatesProducerIdWhenEpochIsExhausted() {
    store(TransactionMetadata.empty("x", 9, (short) 32_765, 3_000, nowMs));
    assertEquals("9 32766", init(9, 32_765));
    assertEquals("9 32766", init(9, 32_765), "a retry returns the last epoch");
    assertEquals("PRODUCER_FENCED", init(9, 32_764));
    assertEquals("70 0", init(9, 32_766));
    assertEquals("70 0", init(9, 32_766), "a retry returns the same producer id");
    assertEquals(ErrorCode.INVALID_PRODUCER_ID_MAPPING, addPartition(9, 32_766));
  }

  @Test
  void maximumProducerEpochIsReservedForFencingAndNeverGivenToProducer() {
    store(TransactionMetadata.empty("x", 9, (short) 32_766, 3_000, nowMs));
    assertEquals(ErrorCode.NONE, addPartition(9, 32_766));
    advanceTime(5_000);
    assertEquals(Short.MAX_VALUE, sent.get(0).epoch());
    writeMarkers();
    assertEquals("70 0", init(-1, NO_EPOCH));
  }

  @Test
  void abortsTimedOutTransactionAndFencesProducer() {
    assertEquals("70 0", init(-1, NO_EPOCH));
    assertEquals(ErrorCode.NONE, addPartition(70, 0));
    advanceTime(2_900);
    assertTrue(sent.isEmpty());
    advanceTime(1_100);
    assertEquals(1, sent.get(0).epoch());
    writeMarkers();
    assertEquals(ErrorCode.PRODUCER_FENCED, addPartition(70, 0));
    assertEquals(
        KafkaTransactionState.COMPLETE_ABORT,
        Objects.requireNonNull(shard.transaction("x")).state());
  }

  @Test
  void expiresUnusedTransactionalId() {
    assertEquals("70 0", init(-1, NO_EPOCH));
    advanceTime(49_000);
    assertEquals(70, Objects.requireNonNull(shard.transaction("x")).producerId());
    advanceTime(11_000);
    assertNull(shard.transaction("x"));
    assertEquals("71 0", init(-1, NO_EPOCH));
  }

  @Test
  void initProducerIdWaitsWhileTransactionalIdIsBeingExpired() {
    assertEquals("70 0", init(-1, NO_EPOCH));
    nowMs += 60_000;
    CoordinatorResult tombstoneWrite = new CoordinatorResult();
    shard.onTime(nowMs, tombstoneWrite);

    List<String> responses = new ArrayList<>();
    CoordinatorResult out = new CoordinatorResult();
    shard.initProducerId(
        new InitProducerIdParams("x", 3_000, -1, NO_EPOCH, 71),
        result -> responses.add(text(result)),
        nowMs,
        out);
    applyEffects(out);
    assertEquals(List.of(), responses);

    applyEffects(tombstoneWrite);
    assertEquals(List.of("71 0"), responses);
  }

  @Test
  void logsExpiredTransactionalIds() {
    try (LoggerCapture log = new LoggerCapture(TxnExpirationManager.class)) {
      assertEquals("70 0", init(-1, NO_EPOCH));
      advanceTime(60_000);
      assertEquals(
          List.of(
              "Deleted transactional ids that were unused for transactional.id.expiration.ms"
                  + " count=1 expirationMs=50000 ids=[x]"),
          log.lines());
    }
  }

  @Test
  void endTxnBumpsProducerEpochOnlyOnceWhenRetried() {
    assertEquals("70 0", init(-1, NO_EPOCH));
    assertEquals(ErrorCode.NONE, addPartition(70, 0, true));
    assertEquals("70 1", end(70, 0, true));
    assertEquals(1, sent.get(0).epoch(), "the marker carries the bumped epoch");
    assertEquals("CONCURRENT_TRANSACTIONS", end(70, 0, true), "the markers are being written");
    writeMarkers();
    assertEquals("INVALID_TXN_STATE", end(70, 0, false), "cannot abort a committed transaction");
    assertEquals("70 1", end(70, 0, true), "retry after the markers are written");
    failOver();
    assertEquals("70 1", end(70, 0, true), "retry at a new coordinator");
    assertEquals(ErrorCode.PRODUCER_FENCED, addPartition(70, 0, true));
    assertEquals(ErrorCode.NONE, addPartition(70, 1, true));
    assertEquals("70 2", end(70, 1, false));
    writeMarkers();
    assertEquals("70 3", end(70, 2, false), "an abort without an open transaction bumps the epoch");
    assertEquals(
        "INVALID_TXN_STATE", end(70, 3, true), "cannot commit without an open transaction");
    assertEquals("70 4", init(70, 3));
  }

  @Test
  void producerAbortsItsTimedOutTransactionAndContinues() {
    assertEquals("70 0", init(-1, NO_EPOCH));
    assertEquals(ErrorCode.NONE, addPartition(70, 0, true));
    advanceTime(5_000);
    writeMarkers();
    assertEquals(ErrorCode.PRODUCER_FENCED, addPartition(70, 0, true));
    assertEquals("INVALID_TXN_STATE", end(70, 0, true));
    failOver();
    assertEquals("70 1", end(70, 0, false));
    assertEquals(ErrorCode.NONE, addPartition(70, 1, true));
    assertEquals("70 2", end(70, 1, true));
  }

  @Test
  void fencedProducerCannotAbortItsSuccessorsTransaction() {
    assertEquals("70 0", init(-1, NO_EPOCH));
    assertEquals("70 1", init(-1, NO_EPOCH));
    assertEquals(ErrorCode.NONE, addPartition(70, 1));
    assertEquals("PRODUCER_FENCED", init(70, 0));
    assertEquals(List.of(), sent);
  }

  @Test
  void producerContinuesIfItsFenceCouldNotBeWritten() {
    assertEquals("70 0", init(-1, NO_EPOCH));
    assertEquals(ErrorCode.NONE, addPartition(70, 0));
    CoordinatorResult out = new CoordinatorResult();
    shard.initProducerId(
        new InitProducerIdParams("x", 3_000, -1, NO_EPOCH, -1), result -> {}, nowMs, out);
    out.appends()
        .get(0)
        .whenCommitted()
        .onCommitted(ErrorCode.NOT_ENOUGH_REPLICAS, nowMs, new CoordinatorResult());
    assertEquals(ErrorCode.NONE, addPartition(70, 0));
  }

  @Test
  void producerIsFencedAfterALostTail() {
    assertEquals("70 0", init(-1, NO_EPOCH));
    assertEquals(ErrorCode.NONE, addPartition(70, 0, true));
    CoordinatorResult out = new CoordinatorResult();
    shard.onTailLost(nowMs, out);
    applyEffects(out);
    writeMarkers();
    assertEquals("PRODUCER_FENCED", end(70, 0, false));
    assertEquals(
        ErrorCode.PRODUCER_FENCED, addPartition(70, 1, true), "its end may have been lost");
  }

  @Test
  void fencedProducerThatRetriesEndTxnGetsProducerFencedError() {
    store(TransactionMetadata.empty("x", 70, (short) 3, 3_000, nowMs));
    assertEquals("70 4", init(-1, NO_EPOCH), "a successor that uses transaction V1");
    assertEquals(ErrorCode.NONE, addPartition(70, 4));
    assertEquals(
        "70 4", text(end(new EndTxnParams(new TxnProducer("x", 70, (short) 4), true, false))));
    writeMarkers();
    assertEquals("PRODUCER_FENCED", end(70, 3, true));
  }

  @Test
  void endTxnAtMaximumEpochRotatesProducerId() {
    store(TransactionMetadata.empty("x", 9, TransactionMetadata.MAX_PRODUCER_EPOCH, 3_000, nowMs));
    assertEquals(ErrorCode.NONE, addPartition(9, TransactionMetadata.MAX_PRODUCER_EPOCH, true));
    assertEquals("70 0", end(9, TransactionMetadata.MAX_PRODUCER_EPOCH, true));
    assertEquals(9, sent.get(0).producerId());
    assertEquals(Short.MAX_VALUE, sent.get(0).epoch());
    failOver();
    writeMarkers();
    assertEquals(
        "70 0", end(9, TransactionMetadata.MAX_PRODUCER_EPOCH, true), "retry at a new coordinator");
    failOver();
    assertEquals("70 0", end(9, TransactionMetadata.MAX_PRODUCER_EPOCH, true));
    assertEquals(ErrorCode.NONE, addPartition(70, 0, true));
    assertEquals("70 1", end(70, 0, true));
  }

  @Test
  void coordinatorCanAbortTransactionAtMaximumEpoch() {
    store(TransactionMetadata.empty("x", 9, TransactionMetadata.MAX_PRODUCER_EPOCH, 3_000, nowMs));
    assertEquals(ErrorCode.NONE, addPartition(9, TransactionMetadata.MAX_PRODUCER_EPOCH, true));
    advanceTime(5_000);
    assertEquals(Short.MAX_VALUE, sent.get(0).epoch());
    writeMarkers();
    assertEquals(
        KafkaTransactionState.COMPLETE_ABORT,
        Objects.requireNonNull(shard.transaction("x")).state());
    assertEquals("70 0", end(9, TransactionMetadata.MAX_PRODUCER_EPOCH, false));
    assertEquals("70 1", init(-1, NO_EPOCH));
  }

  @Test
  void lostTailAbortsOpenTransactionsExceptThoseOfTwoPhaseCommit() {
    for (int timeoutMs : new int[] {Integer.MAX_VALUE, 3_000}) {
      store(TransactionMetadata.empty("x", 9, (short) 0, timeoutMs, nowMs));
      assertEquals(ErrorCode.NONE, addPartition(9, 0));
      CoordinatorResult out = new CoordinatorResult();
      shard.onTailLost(nowMs, out);
      applyEffects(out);
      assertEquals(timeoutMs == 3_000 ? 1 : 0, sent.size());
    }
  }

  @Test
  void replayingUnparsableLogRecordThrowsAndLeavesTransactionOngoing() {
    assertEquals("70 0", init(-1, NO_EPOCH));
    assertEquals(ErrorCode.NONE, addPartition(70, 0));
    CoordinatorRecord known = Objects.requireNonNull(lastRecord);
    ByteBuffer unknownVersionValue = ByteBuffer.wrap(new byte[] {0, 9, 1, 2, 3});
    assertThrows(
        RuntimeException.class,
        () -> shard.replay(ByteBuffer.wrap(known.key()), unknownVersionValue, nowMs));
    assertEquals(
        KafkaTransactionState.ONGOING, Objects.requireNonNull(shard.transaction("x")).state());
  }

  @Test
  @Tag("slow")
  void commitsTransactionWithTenThousandPartitions() {
    assertEquals("70 0", init(-1, NO_EPOCH));
    Set<TopicPartition> all = new HashSet<>();
    for (int i = 0; i < 10_000; i++) {
      all.add(new TopicPartition("topic-" + i / 1000, i % 1000));
    }
    CoordinatorResult added = new CoordinatorResult();
    List<ErrorCode> response = new ArrayList<>();
    TxnProducer producer = new TxnProducer("x", 70, (short) 0);
    shard.addPartitions(producer, all, false, response::add, nowMs, added);
    applyEffects(added);
    assertEquals(List.of(ErrorCode.NONE), response);
    assertEquals(ErrorCode.NONE, end(new EndTxnParams(producer, true, false)).error());
    int size = Objects.requireNonNull(Objects.requireNonNull(lastRecord).value()).length;
    assertTrue(size < 100_000, "record size in bytes: " + size);

    failOver();
    assertEquals(
        all, sent.get(0).partitions(), "the new coordinator sends markers to all partitions");
    Map<TopicPartition, TxnMarkerOutcome> outcomes = new HashMap<>();
    all.forEach(partition ->
        outcomes.put(
            partition,
            partition.partition() == 7 ? TxnMarkerOutcome.RETRY : TxnMarkerOutcome.DONE));
    CoordinatorResult firstAttempt = new CoordinatorResult();
    shard.onMarkers(sent.remove(0), outcomes, nowMs, firstAttempt);
    applyEffects(firstAttempt);
    advanceTime(100);
    assertEquals(10, sent.get(0).partitions().size(), "only the failed partitions are retried");
    outcomes.replaceAll((partition, outcome) -> TxnMarkerOutcome.DONE);
    CoordinatorResult retry = new CoordinatorResult();
    shard.onMarkers(sent.remove(0), outcomes, nowMs, retry);
    applyEffects(retry);
    assertEquals(
        KafkaTransactionState.COMPLETE_COMMIT,
        Objects.requireNonNull(shard.transaction("x")).state());
  }

  private void store(TransactionMetadata transaction) {
    load(TransactionStateRecordSerde.of(transaction, false));
    assertEquals(transaction, shard.transaction("x"));
  }

  private void load(CoordinatorRecord record) {
    shard.replay(
        ByteBuffer.wrap(record.key()),
        ByteBuffer.wrap(Objects.requireNonNull(record.value())),
        nowMs);
    CoordinatorResult out = new CoordinatorResult();
    shard.onLoaded(1, OpenTxnKeys.NONE, nowMs, out);
    applyEffects(out);
  }
}
