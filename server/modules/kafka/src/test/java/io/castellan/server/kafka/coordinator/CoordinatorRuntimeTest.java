package io.castellan.server.kafka.coordinator;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.kafka.protocol.record.ControlRecord;
import io.castellan.kafka.protocol.record.InvalidRecordException;
import io.castellan.kafka.protocol.record.LegacySetBuilder;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.kafka.protocol.record.RecordReader;
import io.castellan.kafka.protocol.record.TimestampType;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.LaneGroup;
import io.castellan.server.lane.ManualClock;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class CoordinatorRuntimeTest {
  private final ManualClock clock = new ManualClock();
  private final LaneGroup lanes =
      new LaneGroup(
          "shard",
          1,
          4,
          clock,
          (lane, broken) -> {
            throw new IllegalStateException(broken);
          });
  private final FakeCoordinatorLog log = new FakeCoordinatorLog();
  private final Deque<Runnable> loads = new ArrayDeque<>();
  private final List<FakeShard> shards = new ArrayList<>();
  private final CoordinatorRuntime<FakeShard> runtime =
      new CoordinatorRuntime<>(
          lanes,
          new CoordinatorShardLoader<>("topic", this::createShard, log, partition -> loads::add),
          Compression.NONE);
  private final List<String> results = new ArrayList<>();

  private FakeShard createShard() {
    FakeShard shard = new FakeShard();
    shards.add(shard);
    return shard;
  }

  private boolean waitsForReplicas;

  /**
   * A fake coordinator shard that records the calls it receives. Tests can set its timer deadline.
   */
  private final class FakeShard implements CoordinatorShard {
    final List<String> events = new ArrayList<>();
    long wakeAtMs = Long.MAX_VALUE;

    @Override
    public void replay(ByteBuffer key, @Nullable ByteBuffer value, long timestampMs) {
      if (key.remaining() < 2 && value == null) {
        throw new IndexOutOfBoundsException("truncated key");
      }
      events.add(
          StandardCharsets.UTF_8.decode(key)
              + "="
              + (value == null ? "null" : StandardCharsets.UTF_8.decode(value).toString()));
    }

    @Override
    public boolean waitsForReplicas() {
      return waitsForReplicas;
    }

    @Override
    public boolean reloadsOnClockJump() {
      return true;
    }

    @Override
    public void onLoaded(int leaderEpoch, OpenTxnKeys pending, long nowMs, CoordinatorResult out) {
      if (events.contains("a=contradiction")) {
        throw new IllegalStateException("inconsistent state for key a");
      }
      events.add("loaded");
    }

    @Override
    public void onTransactionCommitted(long nowMs) {
      events.add("committed");
    }

    @Override
    public void onUnloaded(long nowMs, CoordinatorResult out) {
      events.add("unloaded");
    }

    @Override
    public long wakeAtMs() {
      return wakeAtMs;
    }

    @Override
    public void onTime(long nowMs, CoordinatorResult out) {
      events.add("alarm");
      wakeAtMs = Long.MAX_VALUE;
    }
  }

  @AfterEach
  void release() {
    log.content.release();
  }

  private void drain() {
    while (lanes.all().get(0).runOnce() > 0) {
      Thread.onSpinWait();
    }
  }

  private void lead(int partition, int epoch) {
    runtime.onElection(partition, epoch);
    drain();
    while (!loads.isEmpty()) {
      loads.poll().run();
    }
    drain();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  @Test
  void coordinatorStaysLoadingUntilIsrHasReplicatedItsLog() {
    waitsForReplicas = true;
    lead(0, 1);
    runtime.submit(
        0, (shard, nowMs, out) -> results.add("served"), error -> results.add("" + error));
    drain();
    assertEquals(List.of("COORDINATOR_LOAD_IN_PROGRESS"), results);
    log.replicationWaiters.get(0).accept(ErrorCode.NONE);
    drain();
    runtime.submit(
        0, (shard, nowMs, out) -> results.add("served"), error -> results.add("" + error));
    drain();
    assertEquals(List.of("COORDINATOR_LOAD_IN_PROGRESS", "served"), results);
  }

  @Test
  void loadSkipsAbortedAndOpenTransactions() {
    new RecordBatchBuilder(log.content).append(1, bytes("a"), bytes("1")).finish();
    new RecordBatchBuilder(log.content)
        .baseOffset(1)
        .producer(7, (short) 0, 0, true)
        .append(1, bytes("committed"), bytes("2"))
        .finish();
    new RecordBatchBuilder(log.content)
        .baseOffset(2)
        .producer(8, (short) 0, 0, true)
        .append(1, bytes("aborted"), bytes("3"))
        .finish();
    new RecordBatchBuilder(log.content)
        .baseOffset(3)
        .producer(9, (short) 0, 0, true)
        .append(1, bytes("open"), bytes("4"))
        .finish();
    new RecordBatchBuilder(log.content).append(1, bytes("aa"), null).finish();
    appendMarker(5, 7, ControlRecord.Type.COMMIT);
    appendMarker(6, 8, ControlRecord.Type.ABORT);

    lead(3, 0);

    assertEquals(List.of("a=1", "aa=null", "committed=2", "loaded"), shards.get(0).events);
  }

  @Test
  void appliesOpenTransactionOnCommitMarker() {
    appendTransactional(7, 0, "first");
    appendTransactional(8, 1, "aborted");
    lead(3, 0);
    runtime.onMarker(3, 8, 2, false);
    runtime.onMarker(3, 7, 3, true);
    // Deliver a duplicate marker, as happens when a marker is resent after a lost response.
    runtime.onMarker(3, 7, 4, true);
    drain();
    assertEquals(List.of("loaded", "first=x", "committed"), shards.get(0).events);
  }

  @Test
  void appliesTransactionMarkerThatArrivesWhileCoordinatorIsLoading() {
    appendTransactional(7, 0, "early");
    runtime.onElection(3, 0);
    drain();
    runtime.onMarker(3, 7, 1, true);
    drain();
    loads.poll().run();
    drain();
    assertEquals(List.of("loaded", "early=x", "committed"), shards.get(0).events);
  }

  @Test
  void commitMarkerDoesNotCommitNextTransactionOfSameProducer() {
    appendTransactional(7, 0, "first");
    appendMarker(1, 7, ControlRecord.Type.COMMIT);
    appendTransactional(7, 2, "next");
    runtime.onElection(3, 0);
    drain();
    runtime.onMarker(3, 7, 1, true);
    drain();
    loads.poll().run();
    drain();
    assertEquals(List.of("first=x", "loaded"), shards.get(0).events);
  }

  @Test
  void skipsUnreadableRecords() {
    appendPlain(0, "a", "1");
    appendPlain(1, "?", null);
    appendPlain(2, "b", "2");
    new RecordBatchBuilder(log.content)
        .baseOffset(3)
        .producer(7, (short) 0, 0, true)
        .append(1, bytes("?"), null)
        .append(1, bytes("c"), bytes("3"))
        .finish();
    lead(3, 0);
    assertEquals(1, runtime.unreadableCount());
    runtime.onMarker(3, 7, 5, true);
    drain();
    assertEquals(List.of("a=1", "b=2", "loaded", "c=3", "committed"), shards.get(0).events);
    assertEquals(2, runtime.unreadableCount());
  }

  /**
   * Logs in the legacy message format come from 0.10 brokers, or from later ones with
   * log.message.format.version=0.10.
   */
  @Test
  void loadsLegacyMessageFormat() throws InvalidRecordException {
    ByteBuf batch = Unpooled.buffer();
    new RecordBatchBuilder(batch)
        .append(1, bytes("a"), bytes("1"))
        .append(2, bytes("b"), bytes("2"))
        .finish();
    for (Compression codec : List.of(Compression.NONE, Compression.GZIP)) {
      LegacySetBuilder messages =
          new LegacySetBuilder(log.content, 1, codec, TimestampType.CREATE_TIME, -1);
      try (RecordReader reader = new RecordReader(RecordReader.Depth.WHOLE, 100)) {
        reader.open(new RecordBatch().wrap(batch, 0));
        while (reader.next()) {
          messages.append(reader.record());
        }
      }
      messages.finish();
    }
    lead(3, 0);
    assertEquals(List.of("a=1", "b=2", "a=1", "b=2", "loaded"), shards.get(0).events);
  }

  @Test
  void skipsCorruptBatch() {
    appendPlain(0, "a", "1");
    appendPlain(1, "b", "2");
    int last = log.content.writerIndex() - 2;
    log.content.setByte(last, log.content.getByte(last) ^ 1);
    appendPlain(2, "c", "3");
    lead(3, 0);
    assertEquals(List.of("a=1", "c=3", "loaded"), shards.get(0).events);
    assertEquals(1, runtime.unreadableCount());
  }

  @Test
  void partitionThatFailsToLoadDoesNotBlockOtherPartitions() {
    appendPlain(0, "a", "contradiction");
    lead(3, 0);
    runtime.submit(
        3, (shard, nowMs, out) -> results.add("ran"), error -> results.add(error.name()));
    log.content.clear();
    lead(4, 0);
    runtime.submit(
        4, (shard, nowMs, out) -> results.add("ran"), error -> results.add(error.name()));
    drain();
    assertEquals(List.of("COORDINATOR_LOAD_IN_PROGRESS", "ran"), results);
  }

  /**
   * Of two records with the same key, compaction keeps only the one with the higher offset. Replay
   * must give the same state whether or not the log has been compacted.
   */
  @Test
  void latestRecordOfKeyWinsEvenIfTransactionsCommitOutOfOrder() {
    appendTransactional(7, 0, "a");
    appendTransactional(8, 1, "a");
    appendTransactional(7, 2, "b");
    appendPlain(3, "b", "plain");
    appendMarker(4, 8, ControlRecord.Type.COMMIT);
    appendMarker(5, 7, ControlRecord.Type.COMMIT);
    lead(3, 0);
    assertEquals(List.of("b=plain", "a=x", "loaded"), shards.get(0).events);
  }

  @Test
  void nonTransactionalWriteSupersedesPendingTransactionalWriteOfSameKey() {
    appendTransactional(7, 0, "a");
    appendTransactional(7, 1, "b");
    lead(3, 0);
    runtime.submit(
        3,
        (shard, nowMs, out) ->
            out.append(
                List.of(new CoordinatorRecord(bytes("a"), null)), (error, laterMs, next) -> {}),
        error -> results.add("refused"));
    drain();
    log.appends.get(0).accept(ErrorCode.NONE, 2L);
    runtime.onMarker(3, 7, 3, true);
    drain();
    assertEquals(List.of("loaded", "b=x", "committed"), shards.get(0).events);
  }

  private void appendPlain(long offset, String key, @Nullable String value) {
    new RecordBatchBuilder(log.content)
        .baseOffset(offset)
        .append(1, bytes(key), value == null ? null : bytes(value))
        .finish();
  }

  private void appendTransactional(long producerId, long offset, String key) {
    new RecordBatchBuilder(log.content)
        .baseOffset(offset)
        .producer(producerId, (short) 0, 0, true)
        .append(1, bytes(key), bytes("x"))
        .finish();
  }

  private void appendMarker(long offset, long producerId, ControlRecord.Type type) {
    new RecordBatchBuilder(log.content)
        .baseOffset(offset)
        .producer(producerId, (short) 0, -1, true)
        .marker(1, new ControlRecord(type, 0))
        .finish();
  }

  @Test
  void returnsNotCoordinatorThenLoadInProgressUntilLoaded() {
    runtime.submit(
        3, (shard, nowMs, out) -> results.add("ran"), error -> results.add(error.name()));
    runtime.onElection(3, 0);
    drain();
    runtime.submit(
        3, (shard, nowMs, out) -> results.add("ran"), error -> results.add(error.name()));
    drain();
    assertEquals(1, runtime.partitionCount("loading"));
    loads.poll().run();
    drain();
    assertEquals(0, runtime.partitionCount("loading"));
    runtime.submit(
        3, (shard, nowMs, out) -> results.add("ran"), error -> results.add(error.name()));
    drain();
    assertEquals(List.of("NOT_COORDINATOR", "COORDINATOR_LOAD_IN_PROGRESS", "ran"), results);
  }

  @Test
  void returnsCoordinatorNotAvailableWhenQueueIsFull() {
    lead(3, 0);
    for (int i = 0; i < 5; i++) {
      runtime.submit(3, (shard, nowMs, out) -> {}, error -> results.add(error.name()));
    }
    assertEquals(List.of("COORDINATOR_NOT_AVAILABLE"), results);
    drain();
  }

  @Test
  void largeBatchOfResponsesIsSentFromCoordinatorThread() throws InterruptedException {
    lead(0, 1);
    Lane lane = lanes.all().get(0);
    lane.start();
    Set<String> respondingThreads = ConcurrentHashMap.newKeySet();
    int responseCount = 100;
    for (int i = 0; i < 20; i++) {
      // Repeat the scenario, because it needs the task to run on the submitting thread, which
      // happens only if the coordinator's lane is idle.
      CountDownLatch pending = new CountDownLatch(responseCount);
      runtime.submitBrief(
          0,
          (shard, nowMs, out) -> {
            for (int n = 0; n < responseCount; n++) {
              out.respond(
                  latch -> {
                    respondingThreads.add(Thread.currentThread().getName());
                    latch.countDown();
                  },
                  pending);
            }
          },
          error -> results.add(error.name()));
      assertTrue(pending.await(60, TimeUnit.SECONDS));
    }
    lane.close();
    assertEquals(Set.of(lane.name()), respondingThreads);
  }

  @Test
  void appendIsTimedUntilItIsWrittenAndUntilItIsCommitted() {
    AppendTimes times = new AppendTimes();
    AppendTimes.Timer timer = times.new Timer(clock, (error, offset) -> results.add(error.name()));
    clock.advanceMs(2);
    timer.onWritten();
    clock.advanceMs(30);
    timer.accept(ErrorCode.NONE, 0L);

    assertEquals(2_000, times.written.read().sum());
    assertEquals(32_000, times.committed.read().sum());
    assertEquals(List.of("NONE"), results);
  }

  @Test
  void sendsResponseOnlyAfterLogAppendIsCommitted() {
    lead(3, 0);
    runtime.submit(
        3,
        (shard, nowMs, out) -> {
          out.respond(results::add, "at once");
          out.append(
              List.of(new CoordinatorRecord(bytes("k"), null)),
              (error, laterMs, next) -> next.respond(results::add, error.name()));
        },
        error -> results.add("refused"));
    drain();
    assertEquals(List.of("at once"), results);
    log.appends.get(0).accept(ErrorCode.NONE, 0L);
    drain();
    assertEquals(List.of("at once", "NONE"), results);
  }

  @Test
  void inFlightAppendFailsWhenCoordinatorResigns() {
    lead(3, 0);
    runtime.submit(
        3,
        (shard, nowMs, out) ->
            out.append(
                List.of(new CoordinatorRecord(bytes("k"), null)),
                (error, laterMs, next) -> next.respond(results::add, error.name())),
        error -> results.add("refused"));
    drain();
    runtime.onResignation(3, 1);
    drain();
    log.appends.get(0).accept(ErrorCode.NONE, 0L);
    drain();
    assertEquals(List.of("NOT_LEADER_OR_FOLLOWER"), results);
    assertEquals(List.of("loaded", "unloaded"), shards.get(0).events);
  }

  @Test
  void discardsLoadSupersededByNewerEpoch() {
    runtime.onElection(3, 0);
    drain();
    Runnable supersededLoad = loads.poll();
    runtime.onResignation(3, 1);
    lead(3, 2);
    supersededLoad.run();
    drain();
    runtime.onElection(3, 1);
    drain();
    assertNull(loads.poll(), "an older epoch is ignored");
    assertEquals(2, shards.size());
    assertEquals(List.of("loaded"), shards.get(0).events);
    assertEquals(List.of("unloaded"), shards.get(1).events, "the superseded load was discarded");
  }

  @Test
  void retriesFailedLoadWithExponentialBackoff() {
    log.readError = ErrorCode.KAFKA_STORAGE_ERROR;
    lead(3, 0);
    assertEquals(1, runtime.partitionCount("failed"));
    awaitNextLoad(1000);
    awaitNextLoad(2000);
    runtime.submit(
        3, (shard, nowMs, out) -> results.add("ran"), error -> results.add(error.name()));
    log.readError = ErrorCode.NONE;
    awaitNextLoad(4000);
    runtime.submit(
        3, (shard, nowMs, out) -> results.add("ran"), error -> results.add(error.name()));
    drain();
    assertEquals(List.of("COORDINATOR_LOAD_IN_PROGRESS", "ran"), results);
  }

  @Test
  void damagedLogFailsRequestsUntilItIsRepaired() {
    log.readError = ErrorCode.CORRUPT_MESSAGE;
    lead(3, 0);
    runtime.submit(
        3, (shard, nowMs, out) -> results.add("ran"), error -> results.add(error.name()));
    log.readError = ErrorCode.NONE;
    awaitNextLoad(1000);
    runtime.submit(
        3, (shard, nowMs, out) -> results.add("ran"), error -> results.add(error.name()));
    drain();
    assertEquals(List.of("UNKNOWN_SERVER_ERROR", "ran"), results);
  }

  @Test
  void stopsRetryingLoadAfterResignation() {
    log.readError = ErrorCode.KAFKA_STORAGE_ERROR;
    lead(3, 0);
    runtime.onResignation(3, 1);
    drain();
    clock.advanceMs(60_000);
    drain();
    assertNull(loads.poll());
  }

  private void awaitNextLoad(long backoffMs) {
    clock.advanceMs(backoffMs - 1);
    drain();
    assertNull(loads.peek());
    clock.advanceMs(1);
    drain();
    loads.remove().run();
    drain();
  }

  @Test
  void coordinatorTimerIsUnaffectedByWallClockJumps() {
    lead(3, 0);
    runtime.submit(
        3, (shard, nowMs, out) -> shard.wakeAtMs = nowMs + 50, error -> results.add("refused"));
    drain();
    clock.jumpWallClockMs(3_600_000);
    drain();
    assertEquals(
        List.of("loaded"), shards.get(0).events, "a wall clock jump does not fire the timer");
    clock.jumpWallClockMs(-3_600_000);
    clock.advanceMs(50);
    drain();
    assertEquals(List.of("loaded", "alarm"), shards.get(0).events);
  }

  @Test
  void wallClockJumpMakesCoordinatorReloadItsState() {
    lead(3, 0);
    runtime.submit(
        3, (shard, nowMs, out) -> shard.wakeAtMs = nowMs + 50, error -> results.add("refused"));
    drain();
    clock.jumpWallClockMs(-3_600_000);
    clock.advanceMs(50);
    drain();
    assertEquals(List.of("loaded", "unloaded"), shards.get(0).events);
    assertNull(loads.peek(), "the reload waits for in-flight appends");

    log.replicationWaiters.get(0).accept(ErrorCode.NONE);
    drain();
    loads.remove().run();
    drain();
    assertEquals(List.of("loaded"), shards.get(1).events);
    runtime.submit(
        3,
        (shard, nowMs, out) -> results.add(nowMs == clock.wallClockMs() ? "right" : "wrong"),
        error -> results.add("refused"));
    drain();
    assertEquals(List.of("right"), results);
  }

  @Test
  void unloadedShardCannotAppend() {
    lead(3, 0);
    runtime.submit(
        3,
        (shard, nowMs, out) ->
            out.append(
                List.of(new CoordinatorRecord(bytes("k"), null)),
                (error, laterMs, next) ->
                    next.append(
                        List.of(new CoordinatorRecord(bytes("more"), null)),
                        (laterError, muchLaterMs, last) -> results.add(laterError.name()))),
        error -> results.add("refused"));
    drain();
    runtime.onResignation(3, 1);
    lead(3, 2);
    log.appends.get(0).accept(ErrorCode.NONE, 0L);
    drain();
    assertEquals(1, log.appends.size());
    assertEquals(List.of("NOT_LEADER_OR_FOLLOWER"), results);
  }

  @Test
  void forEachVisitsEveryLoadedShard() {
    lead(1, 0);
    lead(2, 0);
    runtime.forEach((shard, nowMs, out) -> results.add("seen"), error -> results.add(error.name()));
    drain();
    assertEquals(List.of("seen", "seen", "NONE"), results);
    runtime.onElection(4, 0);
    drain();
    runtime.forEach((shard, nowMs, out) -> {}, error -> results.add(error.name()));
    drain();
    assertEquals("COORDINATOR_LOAD_IN_PROGRESS", results.get(3));
  }

  @Test
  void aRequestThatThrowsFailsAloneAndItsChangesAreDropped() {
    appendPlain(0, "a", "1");
    lead(0, 1);
    runtime.submit(
        0,
        (shard, nowMs, out) -> {
          shard.events.add("half");
          throw new StackOverflowError();
        },
        error -> results.add("" + error));
    drain();
    log.replicationWaiters.get(0).accept(ErrorCode.NONE);
    drain();
    loads.remove().run();
    drain();
    runtime.submit(0, (shard, nowMs, out) -> results.addAll(shard.events), error -> {});
    drain();
    assertEquals(List.of("UNKNOWN_SERVER_ERROR", "a=1", "loaded"), results);
  }
}
