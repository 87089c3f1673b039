package io.castellan.server.kafka.txn;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.shard.CoordinatorRecord;
import io.castellan.server.kafka.shard.DamagedLog;
import io.castellan.server.kafka.shard.Effects;
import io.castellan.server.kafka.shard.PendingRecords;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

/**
 * Tests loading a corrupt transaction log. Records that can be parsed must not crash the
 * coordinator, because they would crash every successor too.
 */
class DamagedRecordsTest {
  private static final int LOGS = Integer.getInteger("castellan.seeds", 50) * 20;
  private static final List<String> IDS = List.of("a", "b", "c", "d");
  private static final TxnSettings SETTINGS = new TxnSettings(1_000, 10_000_000, 1_000_000);

  private final List<TxnMarkers> sent = new ArrayList<>();

  @Test
  void coordinatorSurvivesCorruptTransactionRecords() {
    List<List<CoordinatorRecord>> logs = new ArrayList<>();
    for (int seed = 0; seed < 20; seed++) {
      logs.add(lived(seed));
    }
    int read = 0;
    for (int seed = 0; seed < LOGS; seed++) {
      TxnShard shard = new TxnShard(SETTINGS, sent::add, () -> true);
      for (CoordinatorRecord record :
          DamagedLog.of(logs.get(seed % logs.size()), new Random(seed))) {
        byte[] value = record.value();
        try {
          shard.replay(
              ByteBuffer.wrap(record.key()), value == null ? null : ByteBuffer.wrap(value), 1);
          read++;
        } catch (RuntimeException e) {
          // the shard runtime skips unreadable records
        }
      }
      try {
        live(shard);
      } catch (RuntimeException e) {
        throw new AssertionError("seed " + seed, e);
      }
    }
    assertTrue(read > LOGS);
  }

  private static List<CoordinatorRecord> lived(long seed) {
    TxnWorld world = new TxnWorld(seed, 3, IDS, TxnMutation.NONE);
    List<SimulatedProducer> producers = new ArrayList<>();
    for (String id : IDS) {
      producers.add(new SimulatedProducer(world, id, "p-" + id, seed % 2 == 0));
    }
    for (int step = 0; step < 400; step++) {
      producers.get(world.random.nextInt(producers.size())).step();
      world.step();
    }
    return world.records();
  }

  /** Sends every kind of request and acknowledges all markers while time advances. */
  private void live(TxnShard shard) {
    sent.clear();
    ArrayDeque<Effects> open = new ArrayDeque<>();
    long nowMs = 1_000_000;
    Effects first = new Effects();
    shard.onLoaded(1, PendingRecords.NONE, nowMs, first);
    open.add(first);
    for (int round = 0; round < 20; round++) {
      for (Transaction transaction : shard.transactions()) {
        open.add(ask(shard, transaction, nowMs, round));
      }
      for (TxnMarkers markers : List.copyOf(sent)) {
        Map<TopicPartition, MarkerOutcome> outcomes = new HashMap<>();
        markers.partitions().forEach(p -> outcomes.put(p, MarkerOutcome.DONE));
        Effects out = new Effects();
        shard.onMarkers(markers, outcomes, nowMs, out);
        open.add(out);
      }
      sent.clear();
      nowMs += 10_000;
      Effects later = new Effects();
      shard.onTime(nowMs, later);
      open.add(later);
      while (!open.isEmpty()) {
        Effects out = open.remove();
        out.answers().forEach(Runnable::run);
        for (Effects.Append append : out.appends()) {
          Effects next = new Effects();
          append.whenCommitted().onCommitted(ErrorCode.NONE, nowMs, next);
          open.add(next);
        }
      }
    }
  }

  private static Effects ask(TxnShard shard, Transaction transaction, long nowMs, int round) {
    Effects out = new Effects();
    TxnProducer producer =
        new TxnProducer(transaction.id(), transaction.holderId(), transaction.holderEpoch());
    boolean raising = round % 2 == 0;
    switch (round % 4) {
      case 0, 1 ->
          shard.addPartitions(
              producer, List.of(new TopicPartition("t", round)), raising, answer -> {}, nowMs, out);
      case 2 ->
          shard.end(
              new EndRequest(producer, round % 3 == 0, raising, 7_000 + round),
              answer -> {},
              nowMs,
              out);
      default ->
          shard.init(
              new InitRequest(transaction.id(), 3_000, -1, (short) -1, 9_000 + round),
              answer -> {},
              nowMs,
              out);
    }
    return out;
  }
}
