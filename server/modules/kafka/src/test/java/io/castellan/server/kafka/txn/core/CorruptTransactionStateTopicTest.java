package io.castellan.server.kafka.txn.core;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.coordinator.CoordinatorLogCorruptor;
import io.castellan.server.kafka.coordinator.CoordinatorRecord;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.coordinator.OpenTxnKeys;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

/**
 * Tests loading a corrupt transaction log. A corrupt record that can still be parsed must not crash
 * the coordinator, because it would also crash every coordinator that takes over.
 */
class CorruptTransactionStateTopicTest {
  private static final int LOGS = Integer.getInteger("castellan.seeds", 50) * 20;
  private static final List<String> IDS = List.of("a", "b", "c", "d");
  private static final TxnCoordinatorOptions OPTIONS =
      new TxnCoordinatorOptions(1_000, 10_000_000, 1_000_000);

  private final List<TxnMarkers> sent = new ArrayList<>();

  @Test
  void coordinatorSurvivesCorruptTransactionRecords() {
    List<List<CoordinatorRecord>> logs = new ArrayList<>();
    for (int seed = 0; seed < 20; seed++) {
      logs.add(simulatedLog(seed));
    }
    int replayed = 0;
    for (int seed = 0; seed < LOGS; seed++) {
      TransactionCoordinatorShard shard =
          new TransactionCoordinatorShard(OPTIONS, sent::add, id -> {}, () -> 1);
      for (CoordinatorRecord record :
          CoordinatorLogCorruptor.corrupt(logs.get(seed % logs.size()), new Random(seed))) {
        byte[] value = record.value();
        try {
          shard.replay(
              ByteBuffer.wrap(record.key()), value == null ? null : ByteBuffer.wrap(value), 1);
          replayed++;
        } catch (RuntimeException e) {
          // Skip the unreadable record, as the broker does when it loads a coordinator's log.
        }
      }
      try {
        exercise(shard);
      } catch (RuntimeException e) {
        throw new AssertionError("seed " + seed, e);
      }
    }
    assertTrue(replayed > LOGS);
  }

  private static List<CoordinatorRecord> simulatedLog(long seed) {
    TxnCoordinatorSimulator simulator =
        new TxnCoordinatorSimulator(seed, 3, IDS, InjectedTxnCoordinatorBug.NONE);
    List<SimulatedTxnProducer> producers = new ArrayList<>();
    for (String id : IDS) {
      producers.add(new SimulatedTxnProducer(simulator, id, "p-" + id, seed % 2 == 0));
    }
    for (int step = 0; step < 400; step++) {
      producers.get(simulator.random.nextInt(producers.size())).step();
      simulator.step();
    }
    return simulator.records();
  }

  /**
   * Sends every kind of request to the coordinator shard and acknowledges all its transaction
   * markers, while advancing the clock.
   */
  private void exercise(TransactionCoordinatorShard shard) {
    sent.clear();
    ArrayDeque<CoordinatorResult> pendingEffects = new ArrayDeque<>();
    long nowMs = 1_000_000;
    CoordinatorResult first = new CoordinatorResult();
    shard.onLoaded(1, OpenTxnKeys.NONE, nowMs, first);
    pendingEffects.add(first);
    for (int round = 0; round < 20; round++) {
      for (TransactionMetadata transaction : shard.transactions()) {
        pendingEffects.add(sendRequest(shard, transaction, nowMs, round));
      }
      for (TxnMarkers markers : List.copyOf(sent)) {
        Map<TopicPartition, TxnMarkerOutcome> outcomes = new HashMap<>();
        markers.partitions().forEach(p -> outcomes.put(p, TxnMarkerOutcome.DONE));
        CoordinatorResult out = new CoordinatorResult();
        shard.onMarkers(markers, outcomes, nowMs, out);
        pendingEffects.add(out);
      }
      sent.clear();
      nowMs += 10_000;
      CoordinatorResult later = new CoordinatorResult();
      shard.onTime(nowMs, later);
      pendingEffects.add(later);
      while (!pendingEffects.isEmpty()) {
        CoordinatorResult out = pendingEffects.remove();
        out.responses().forEach(Runnable::run);
        for (CoordinatorResult.Append append : out.appends()) {
          CoordinatorResult next = new CoordinatorResult();
          append.whenCommitted().onCommitted(ErrorCode.NONE, nowMs, next);
          pendingEffects.add(next);
        }
      }
    }
  }

  private static CoordinatorResult sendRequest(
      TransactionCoordinatorShard shard, TransactionMetadata transaction, long nowMs, int round) {
    CoordinatorResult out = new CoordinatorResult();
    TxnProducer producer =
        new TxnProducer(
            transaction.id(), transaction.clientProducerId(), transaction.clientProducerEpoch());
    boolean bumpsEpoch = round % 2 == 0;
    switch (round % 4) {
      case 0, 1 ->
          shard.addPartitions(
              producer,
              List.of(new TopicPartition("t", round)),
              bumpsEpoch,
              response -> {},
              nowMs,
              out);
      case 2 ->
          shard.endTransaction(
              new EndTxnParams(producer, round % 3 == 0, bumpsEpoch, 7_000 + round),
              response -> {},
              nowMs,
              out);
      default ->
          shard.initProducerId(
              new InitProducerIdParams(transaction.id(), 3_000, -1, (short) -1, 9_000 + round),
              response -> {},
              nowMs,
              out);
    }
    return out;
  }
}
