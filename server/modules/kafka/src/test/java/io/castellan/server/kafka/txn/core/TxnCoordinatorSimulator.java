package io.castellan.server.kafka.txn.core;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.coordinator.CoordinatorRecord;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.coordinator.OpenTxnKeys;
import io.castellan.server.kafka.group.SimulatedOffsetCoordinator;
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
final class TxnCoordinatorSimulator {
  private static final TopicPartition OFFSETS = new TopicPartition("__consumer_offsets", 0);
  private static final String GROUP = "g";
  private static final TxnCoordinatorOptions OPTIONS =
      new TxnCoordinatorOptions(1_000, 10_000_000, 1_000_000);

  final Random random;
  private final InjectedTxnCoordinatorBug injectedBug;
  final Map<TopicPartition, SimulatedTxnPartition> partitions = new TreeMap<>();
  long nowMs = 1_000_000;

  /** Disables fault injection, so that everything in flight succeeds. */
  boolean faultsDisabled;

  /** The compacted log: the last record of each transactional id. */
  private final Map<String, CoordinatorRecord> log = new TreeMap<>();

  private final ArrayDeque<CoordinatorResult.Append> appends = new ArrayDeque<>();
  private final List<TxnMarkers> markers = new ArrayList<>();

  /**
   * The transactional IDs for which an append was reported as failed, although its record did reach
   * the log.
   */
  private final Set<String> divergentIds = new HashSet<>();

  private final SimulatedOffsetCoordinator offsets = new SimulatedOffsetCoordinator();
  private TransactionCoordinatorShard shard = newShard();
  private final int transactionVersion;
  private int coordinatorEpoch;
  private long nextProducerId = 100;

  /** Maps each (producer id, epoch) pair to the simulated producer that received it. */
  private final Map<String, String> owners = new HashMap<>();

  /** The requests that are still in flight after their producers timed out. */
  private final List<ShardAction> delayedRequests = new ArrayList<>();

  /**
   * Creates a transaction coordinator simulator.
   *
   * @param ids the transactional ids; each starts with a producer epoch close to the maximum
   */
  TxnCoordinatorSimulator(
      long seed, int partitionCount, List<String> ids, InjectedTxnCoordinatorBug injectedBug) {
    this.random = new Random(seed);
    this.injectedBug = injectedBug;
    this.transactionVersion = 1 + (int) (seed % 2);
    for (String id : ids) {
      short epoch = (short) (TransactionMetadata.MAX_PRODUCER_EPOCH - random.nextInt(10));
      TransactionMetadata old = TransactionMetadata.empty(id, newProducerId(), epoch, 3_000, nowMs);
      log.put(id, TransactionStateRecordSerde.of(old, true));
    }
    for (int p = 0; p < partitionCount; p++) {
      partitions.put(new TopicPartition("t", p), new SimulatedTxnPartition(null));
    }
    partitions.put(OFFSETS, new SimulatedTxnPartition(new OffsetCommitListener()));
    shard = failOver();
  }

  /**
   * Simulates transactional offset commits. Each value written to the simulated offsets partition
   * is treated as a topic name, and an offset is committed for that topic.
   */
  private final class OffsetCommitListener implements SimulatedTxnPartition.AppendListener {
    @Override
    public void onWritten(long producerId, short epoch, String value) {
      offsets.commit(
          GROUP,
          new TopicPartition(value, 0),
          1,
          new CoordinatorResult.Producer(producerId, epoch),
          outcome -> {});
    }

    @Override
    public void onMarker(long producerId, boolean committed) {
      offsets.endTransaction(producerId, committed);
    }
  }

  /**
   * Checks that the consumer group's committed offsets are exactly those written by committed
   * transactions.
   */
  void checkOffsets() {
    while (!offsets.log.isIdle()) {
      offsets.acknowledge();
    }
    Map<String, Long> expected = new TreeMap<>();
    for (String value : partition(OFFSETS).committed()) {
      expected.put(GROUP + " " + new TopicPartition(value, 0), 1L);
    }
    assertEquals(expected, offsets.currentOffsets());
  }

  /** Returns the latest record of each transactional id in the simulated transaction state log. */
  List<CoordinatorRecord> records() {
    return List.copyOf(log.values());
  }

  /**
   * Returns the partitions to add to a transaction: normally all of them, but only the last one if
   * the ADD_ONLY_LAST_PARTITION bug is injected.
   */
  List<TopicPartition> partitionsToAdd(List<TopicPartition> chosen) {
    return injectedBug == InjectedTxnCoordinatorBug.ADD_ONLY_LAST_PARTITION
        ? chosen.subList(chosen.size() - 1, chosen.size())
        : chosen;
  }

  SimulatedTxnPartition partition(TopicPartition name) {
    return Objects.requireNonNull(partitions.get(name));
  }

  /** A request or event that the simulator applies to the transaction coordinator. */
  interface ShardAction {
    void run(TransactionCoordinatorShard shard, long nowMs, CoordinatorResult out);
  }

  void submit(ShardAction request) {
    CoordinatorResult out = new CoordinatorResult();
    request.run(shard, nowMs, out);
    applyEffects(out);
  }

  /** Submits a request that may be delayed arbitrarily or lost. */
  void submitUnreliably(ShardAction request) {
    int roll = faultsDisabled ? 9 : random.nextInt(20);
    if (roll == 0) {
      delayedRequests.add(request);
    } else if (roll > 1) {
      submit(request);
    }
  }

  /**
   * Checks that no two producers get the same producer id and epoch, which would make them
   * indistinguishable.
   */
  void checkUniqueEpoch(String producer, TxnProducer identity) {
    String owner = owners.putIfAbsent(identity.producerId() + " " + identity.epoch(), producer);
    if (owner != null && !owner.equals(producer)) {
      throw new AssertionError(
          producer + " was given the same producer id and epoch as " + owner + ": " + identity);
    }
  }

  long newProducerId() {
    return nextProducerId++;
  }

  private void applyEffects(CoordinatorResult out) {
    out.responses().forEach(Runnable::run);
    for (CoordinatorResult.Append append : out.appends()) {
      if (injectedBug == InjectedTxnCoordinatorBug.RESPOND_BEFORE_COMMIT) {
        appends.add(
            new CoordinatorResult.Append(append.records(), null, (error, atMs, next) -> {}));
        completeAppend(append, ErrorCode.NONE);
      } else {
        appends.add(append);
      }
    }
  }

  private void completeAppend(CoordinatorResult.Append append, ErrorCode outcome) {
    CoordinatorResult next = new CoordinatorResult();
    append.whenCommitted().onCommitted(outcome, nowMs, next);
    applyEffects(next);
  }

  /** Runs one random event: an append, a marker delivery, a clock advance or a failover. */
  void step() {
    if (!delayedRequests.isEmpty() && random.nextInt(10) == 0) {
      submit(delayedRequests.remove(random.nextInt(delayedRequests.size())));
    }
    offsets.acknowledge();
    if (random.nextInt(1000) == 0) {
      offsets.failOver();
      checkOffsets();
    }
    int roll = random.nextInt(100);
    if (roll < 45) {
      commitAppend();
    } else if (roll < 80) {
      deliverMarkers();
    } else if (roll < 98 || faultsDisabled) {
      nowMs += random.nextInt(200);
      if (shard.wakeAtMs() <= nowMs) {
        submit((loaded, now, out) -> loaded.onTime(now, out));
      }
    } else {
      shard = failOver();
    }
    assertReplayMatches();
  }

  private void commitAppend() {
    CoordinatorResult.Append append = appends.poll();
    if (append == null) {
      return;
    }
    ErrorCode outcome = ErrorCode.NONE;
    if (!faultsDisabled && random.nextInt(12) == 0) {
      outcome = random.nextBoolean() ? ErrorCode.REQUEST_TIMED_OUT : ErrorCode.NOT_ENOUGH_REPLICAS;
    }
    if (outcome != ErrorCode.NOT_ENOUGH_REPLICAS) {
      write(append);
      Set<String> ids = idsOf(append);
      if (outcome == ErrorCode.NONE) {
        divergentIds.removeAll(ids);
      } else {
        divergentIds.addAll(ids);
      }
    }
    completeAppend(append, outcome);
  }

  private void write(CoordinatorResult.Append append) {
    append.records().forEach(record -> log.put(idOf(record), record));
  }

  private static Set<String> idsOf(CoordinatorResult.Append append) {
    return append.records().stream().map(TxnCoordinatorSimulator::idOf).collect(Collectors.toSet());
  }

  private static String idOf(CoordinatorRecord record) {
    return Objects.requireNonNull(
        TransactionStateRecordSerde.readKey(ByteBuffer.wrap(record.key())));
  }

  /**
   * Simulates a failover to a new coordinator. A random prefix of the in-flight appends reaches the
   * log, and the remaining appends are lost.
   */
  private TransactionCoordinatorShard failOver() {
    int arrived = appends.isEmpty() ? 0 : random.nextInt(appends.size() + 1);
    CoordinatorResult unloadEffects = new CoordinatorResult();
    shard.onUnloaded(nowMs, unloadEffects);
    unloadEffects.responses().forEach(Runnable::run);
    List<CoordinatorResult.Append> inFlight = new ArrayList<>(appends);
    appends.clear();
    for (CoordinatorResult.Append append : inFlight) {
      if (arrived-- > 0) {
        write(append);
      }
      completeAppend(append, ErrorCode.NOT_LEADER_OR_FOLLOWER);
    }
    if (!appends.isEmpty()) {
      throw new AssertionError("Unloaded coordinator kept appending: " + appends);
    }
    divergentIds.clear();
    TransactionCoordinatorShard fresh = replayed();
    CoordinatorResult out = new CoordinatorResult();
    fresh.onLoaded(++coordinatorEpoch, OpenTxnKeys.NONE, nowMs, out);
    applyEffects(out);
    return fresh;
  }

  private TransactionCoordinatorShard newShard() {
    return new TransactionCoordinatorShard(
        OPTIONS,
        markers::add,
        id ->
            delayedRequests.add(
                (loaded, now, out) -> loaded.onProducerId(id, newProducerId(), now, out)),
        () -> transactionVersion);
  }

  private TransactionCoordinatorShard replayed() {
    TransactionCoordinatorShard fresh = newShard();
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
    Map<TopicPartition, TxnMarkerOutcome> outcomes = new HashMap<>();
    for (TopicPartition partition : sent.partitions()) {
      int roll = faultsDisabled ? 9 : random.nextInt(10);
      if (roll == 0) {
        outcomes.put(partition, TxnMarkerOutcome.RETRY);
        continue;
      }
      TxnMarkerOutcome written = partition(partition).writeMarker(applyInjectedBug(sent));
      // Occasionally simulate a lost response: the marker is written, but the coordinator must
      // retry.
      outcomes.put(partition, roll == 1 ? TxnMarkerOutcome.RETRY : written);
    }
    if (sent.bumpsEpoch() && !faultsDisabled && random.nextInt(10) == 0) {
      markers.add(sent); // Queue a duplicate of the markers, which is delivered later.
    }
    if (sent.coordinatorEpoch() == coordinatorEpoch) {
      submit((loaded, now, out) -> loaded.onMarkers(sent, outcomes, now, out));
    }
  }

  private TxnMarkers applyInjectedBug(TxnMarkers sent) {
    return switch (injectedBug) {
      case NONE, RESPOND_BEFORE_COMMIT, ADD_ONLY_LAST_PARTITION -> sent;
      case IGNORE_COORDINATOR_EPOCH ->
          new TxnMarkers(
              sent.transactionalId(),
              sent.producerId(),
              sent.epoch(),
              sent.committed(),
              sent.bumpsEpoch(),
              coordinatorEpoch,
              sent.partitions());
    };
  }

  boolean isIdle() {
    return appends.isEmpty()
        && delayedRequests.isEmpty()
        && markers.isEmpty()
        && shard.transactions().stream()
            .noneMatch(t -> t.state().isPrepared() || t.state() == KafkaTransactionState.ONGOING);
  }

  @Override
  public String toString() {
    return shard.transactions() + ", appends: " + appends + ", markers: " + markers;
  }

  private void assertReplayMatches() {
    if (!appends.isEmpty() || injectedBug != InjectedTxnCoordinatorBug.NONE) {
      return;
    }
    Map<String, TransactionMetadata> inMemory = byId(shard);
    Map<String, TransactionMetadata> replayed = byId(replayed());
    inMemory.keySet().removeAll(divergentIds);
    replayed.keySet().removeAll(divergentIds);
    if (!inMemory.equals(replayed)) {
      throw new AssertionError(
          "Replayed state differs: in memory " + inMemory + ", replayed " + replayed);
    }
  }

  private static Map<String, TransactionMetadata> byId(TransactionCoordinatorShard shard) {
    return shard.transactions().stream()
        .collect(Collectors.toMap(TransactionMetadata::id, t -> t, (a, b) -> b, TreeMap::new));
  }
}
