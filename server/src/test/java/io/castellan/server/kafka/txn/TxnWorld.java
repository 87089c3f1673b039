package io.castellan.server.kafka.txn;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.group.SimulatedOffsets;
import io.castellan.server.kafka.shard.CoordinatorRecord;
import io.castellan.server.kafka.shard.Effects;
import io.castellan.server.kafka.shard.PendingRecords;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Simulates a transaction coordinator with its log and the partitions that receive data and
 * markers. A seed determines the order of events and the injected faults, including failovers
 * between any two appends. One partition holds group offsets and has its own coordinator.
 */
final class TxnWorld {
  private static final TopicPartition OFFSETS = new TopicPartition("__consumer_offsets", 0);
  private static final String GROUP = "g";
  private static final TxnSettings SETTINGS = new TxnSettings(1_000, 10_000_000, 1_000_000);

  final Random random;
  private final TxnMutation mutation;
  final Map<TopicPartition, DataPartition> partitions = new TreeMap<>();
  long nowMs = 1_000_000;

  /** Disables fault injection, so that everything in flight succeeds. */
  boolean calm;

  /** The compacted log: the last record of each transactional id. */
  private final Map<String, CoordinatorRecord> log = new TreeMap<>();

  private final ArrayDeque<Effects.Append> appends = new ArrayDeque<>();
  private final List<TxnMarkers> markers = new ArrayList<>();

  /** The ids for which the log has a record whose append was reported as failed. */
  private final Set<String> untold = new HashSet<>();

  private final SimulatedOffsets offsets = new SimulatedOffsets();
  private TxnShard shard = new TxnShard(SETTINGS, markers::add, () -> true);
  private int coordinatorEpoch;
  private long nextProducerId = 100;

  /** The producer that was given each pair of producer id and epoch. */
  private final Map<String, String> owners = new HashMap<>();

  /** The requests that are still in flight after their producers timed out. */
  private final List<Request> late = new ArrayList<>();

  /**
   * Creates a simulator.
   *
   * @param ids the transactional ids, which start close to epoch exhaustion
   */
  TxnWorld(long seed, int partitionCount, List<String> ids, TxnMutation mutation) {
    this.random = new Random(seed);
    this.mutation = mutation;
    for (String id : ids) {
      short epoch = (short) (Transaction.LAST_EPOCH - random.nextInt(10));
      Transaction old = Transaction.none(id, newProducerId(), epoch, 3_000, nowMs);
      log.put(id, TxnRecords.of(old, true));
    }
    for (int p = 0; p < partitionCount; p++) {
      partitions.put(new TopicPartition("t", p), new DataPartition(null));
    }
    partitions.put(OFFSETS, new DataPartition(new Offsets()));
    shard = takeOver();
  }

  /** Turns each value into a transactional offset commit for a partition of its own. */
  private final class Offsets implements DataPartition.Follower {
    @Override
    public void onWritten(long producerId, short epoch, String value) {
      offsets.commit(
          GROUP,
          new TopicPartition(value, 0),
          1,
          new Effects.Producer(producerId, epoch),
          outcome -> {});
    }

    @Override
    public void onEnded(long producerId, boolean committed) {
      offsets.end(producerId, committed);
    }
  }

  /** Checks that the group has exactly the offsets of the committed transactions. */
  void checkOffsets() {
    while (!offsets.log.isQuiet()) {
      offsets.acknowledge();
    }
    Map<String, Long> expected = new TreeMap<>();
    for (String value : partition(OFFSETS).committed()) {
      expected.put(GROUP + " " + new TopicPartition(value, 0), 1L);
    }
    assertEquals(expected, offsets.living());
  }

  /** Returns all records of the compacted log. */
  List<CoordinatorRecord> records() {
    return List.copyOf(log.values());
  }

  /** Returns the partitions to add to a transaction, applying the injected bug. */
  List<TopicPartition> known(List<TopicPartition> chosen) {
    return mutation == TxnMutation.FORGETS_PARTITIONS
        ? chosen.subList(chosen.size() - 1, chosen.size())
        : chosen;
  }

  DataPartition partition(TopicPartition name) {
    return Objects.requireNonNull(partitions.get(name));
  }

  /** An action on the transaction coordinator. */
  interface Request {
    void run(TxnShard shard, long nowMs, Effects out);
  }

  void ask(Request request) {
    Effects out = new Effects();
    request.run(shard, nowMs, out);
    carryOut(out);
  }

  /** Submits a request that may be delayed arbitrarily or lost. */
  void askLate(Request request) {
    int luck = calm ? 9 : random.nextInt(20);
    if (luck == 0) {
      late.add(request);
    } else if (luck > 1) {
      ask(request);
    }
  }

  /**
   * Checks that no two producers get the same producer id and epoch, which would make them
   * indistinguishable.
   */
  void claim(String producer, TxnProducer identity) {
    String owner = owners.putIfAbsent(identity.producerId() + " " + identity.epoch(), producer);
    if (owner != null && !owner.equals(producer)) {
      throw new AssertionError(
          producer + " was given the same producer id and epoch as " + owner + ": " + identity);
    }
  }

  long newProducerId() {
    return nextProducerId++;
  }

  private void carryOut(Effects out) {
    out.answers().forEach(Runnable::run);
    for (Effects.Append append : out.appends()) {
      if (mutation == TxnMutation.TELLS_BEFORE_IT_STANDS) {
        appends.add(new Effects.Append(append.records(), null, (error, atMs, next) -> {}));
        finish(append, ErrorCode.NONE);
      } else {
        appends.add(append);
      }
    }
  }

  private void finish(Effects.Append append, ErrorCode outcome) {
    Effects next = new Effects();
    append.whenCommitted().onCommitted(outcome, nowMs, next);
    carryOut(next);
  }

  /** Runs one random event: an append, a marker delivery, a clock advance or a failover. */
  void step() {
    if (!late.isEmpty() && random.nextInt(10) == 0) {
      ask(late.remove(random.nextInt(late.size())));
    }
    offsets.acknowledge();
    if (random.nextInt(1000) == 0) {
      offsets.failOver();
      checkOffsets();
    }
    int what = random.nextInt(100);
    if (what < 45) {
      commitAppend();
    } else if (what < 80) {
      deliverMarkers();
    } else if (what < 98 || calm) {
      nowMs += random.nextInt(200);
      if (shard.wakeAtMs() <= nowMs) {
        ask((loaded, now, out) -> loaded.onTime(now, out));
      }
    } else {
      shard = takeOver();
    }
    assertReplayGivesTheSame();
  }

  private void commitAppend() {
    Effects.Append append = appends.poll();
    if (append == null) {
      return;
    }
    ErrorCode outcome = ErrorCode.NONE;
    if (!calm && random.nextInt(12) == 0) {
      outcome = random.nextBoolean() ? ErrorCode.REQUEST_TIMED_OUT : ErrorCode.NOT_ENOUGH_REPLICAS;
    }
    if (outcome != ErrorCode.NOT_ENOUGH_REPLICAS) {
      write(append);
      Set<String> ids = idsOf(append);
      if (outcome == ErrorCode.NONE) {
        untold.removeAll(ids);
      } else {
        untold.addAll(ids);
      }
    }
    finish(append, outcome);
  }

  private void write(Effects.Append append) {
    append.records().forEach(record -> log.put(idOf(record), record));
  }

  private static Set<String> idsOf(Effects.Append append) {
    return append.records().stream().map(TxnWorld::idOf).collect(Collectors.toSet());
  }

  private static String idOf(CoordinatorRecord record) {
    return Objects.requireNonNull(TxnRecords.readKey(ByteBuffer.wrap(record.key())));
  }

  /** Fails over to a new coordinator. A random prefix of the in-flight appends reaches the log. */
  private TxnShard takeOver() {
    int arrived = appends.isEmpty() ? 0 : random.nextInt(appends.size() + 1);
    Effects farewell = new Effects();
    shard.onUnloaded(nowMs, farewell);
    farewell.answers().forEach(Runnable::run);
    List<Effects.Append> lost = new ArrayList<>(appends);
    appends.clear();
    for (Effects.Append append : lost) {
      if (arrived-- > 0) {
        write(append);
      }
      finish(append, ErrorCode.NOT_LEADER_OR_FOLLOWER);
    }
    if (!appends.isEmpty()) {
      throw new AssertionError("Unloaded coordinator kept appending: " + appends);
    }
    untold.clear();
    TxnShard fresh = replayed();
    Effects out = new Effects();
    fresh.onLoaded(++coordinatorEpoch, PendingRecords.NONE, nowMs, out);
    carryOut(out);
    return fresh;
  }

  private TxnShard replayed() {
    TxnShard fresh = new TxnShard(SETTINGS, markers::add, () -> true);
    for (CoordinatorRecord record : log.values()) {
      byte[] value = record.value();
      fresh.replay(
          ByteBuffer.wrap(record.key()), value == null ? null : ByteBuffer.wrap(value), nowMs);
    }
    return fresh;
  }

  private void deliverMarkers() {
    if (markers.isEmpty()) {
      return;
    }
    TxnMarkers sent = markers.remove(random.nextInt(markers.size()));
    Map<TopicPartition, MarkerOutcome> outcomes = new HashMap<>();
    for (TopicPartition partition : sent.partitions()) {
      int luck = calm ? 9 : random.nextInt(10);
      if (luck == 0) {
        outcomes.put(partition, MarkerOutcome.LATER);
        continue;
      }
      MarkerOutcome written = partition(partition).end(arriving(sent));
      // the response may be lost
      outcomes.put(partition, luck == 1 ? MarkerOutcome.LATER : written);
    }
    if (sent.raising() && !calm && random.nextInt(10) == 0) {
      markers.add(sent); // a duplicate that arrives later
    }
    if (sent.coordinatorEpoch() == coordinatorEpoch) {
      ask((loaded, now, out) -> loaded.onMarkers(sent, outcomes, now, out));
    }
  }

  private TxnMarkers arriving(TxnMarkers sent) {
    return switch (mutation) {
      case NONE, TELLS_BEFORE_IT_STANDS, FORGETS_PARTITIONS -> sent;
      case BELIEVES_REPLACED_COORDINATORS ->
          new TxnMarkers(
              sent.transactionalId(),
              sent.producerId(),
              sent.epoch(),
              sent.committed(),
              sent.raising(),
              coordinatorEpoch,
              sent.partitions());
    };
  }

  boolean isQuiet() {
    return appends.isEmpty()
        && late.isEmpty()
        && markers.isEmpty()
        && shard.transactions().stream()
            .noneMatch(t -> t.state().isEnding() || t.state() == TxnState.ONGOING);
  }

  @Override
  public String toString() {
    return shard.transactions() + ", appends: " + appends + ", markers: " + markers;
  }

  private void assertReplayGivesTheSame() {
    if (!appends.isEmpty() || mutation != TxnMutation.NONE) {
      return;
    }
    Map<String, Transaction> lived = byId(shard);
    Map<String, Transaction> replayed = byId(replayed());
    lived.keySet().removeAll(untold);
    replayed.keySet().removeAll(untold);
    if (!lived.equals(replayed)) {
      throw new AssertionError(
          "Replayed state differs: in memory " + lived + ", replayed " + replayed);
    }
  }

  private static Map<String, Transaction> byId(TxnShard shard) {
    return shard.transactions().stream()
        .collect(Collectors.toMap(Transaction::id, t -> t, (a, b) -> b, TreeMap::new));
  }
}
