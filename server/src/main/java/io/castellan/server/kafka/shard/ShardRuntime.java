package io.castellan.server.kafka.shard;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.LaneGroup;
import io.castellan.server.metrics.SharedSummary;
import io.castellan.server.metrics.SummaryReading;
import io.castellan.server.storage.StorageException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the coordinator shards of one internal topic. It loads a shard when this broker becomes
 * leader of its partition, runs requests on the shard's lane, applies their effects and maintains
 * the shard's timer.
 *
 * <p>Loading blocks on disk I/O, so it runs on another thread, into a shard that only that thread
 * sees. The loaded shard is then handed to its lane. Until then requests get {@code
 * COORDINATOR_LOAD_IN_PROGRESS}.
 *
 * @param <S> the shard type
 */
public final class ShardRuntime<S extends Shard> {
  private static final Logger log = LoggerFactory.getLogger(ShardRuntime.class);
  private static final int INITIAL_BATCH_BYTES = 512;

  /** A pseudo leader epoch that resigns unconditionally and resets the known epoch. */
  static final int ANY_EPOCH = -1;

  /**
   * The maximum number of responses sent by a thread that has only borrowed the lane and has work
   * of its own.
   */
  private static final int MAX_LENT_ANSWERS = 16;

  /** The backoff after the first failed load. It doubles with each further failure. */
  private static final int MIN_RELOAD_PAUSE_MS = 1000;

  private static final int MAX_RELOAD_PAUSE_MS = 60_000;

  /**
   * Delays checkpoint updates, so that they do not compete with other shards that are still
   * loading.
   */
  private static final int CHECKPOINT_DELAY_MS = 60_000;

  private final String topic;
  private final LaneGroup lanes;
  private final Executor loader;
  private final Supplier<S> factory;
  private final ShardLog shardLog;
  private final ShardCheckpoints checkpoints;
  private final Compression compression;
  private final LongAdder unreadable = new LongAdder();
  private final Map<Integer, Slot> slots = new ConcurrentHashMap<>();
  private final SharedSummary loadTimes = new SharedSummary();

  /** An operation on a shard. */
  public interface Task<S> {
    /** Runs the operation on the shard's lane. */
    void run(S shard, long nowMs, Effects out);
  }

  private record Marker(long producerId, long offset, boolean committed) {}

  /** The runtime state of one partition. Owned by its lane. */
  private final class Slot {
    final int partition;
    final Lane lane;
    int leaderEpoch = ANY_EPOCH;
    boolean loading;

    /**
     * Incremented at the start of each load, so that the results of superseded loads are ignored.
     */
    int loads;

    int reloadPauseMs = MIN_RELOAD_PAUSE_MS;
    ShardTime time;
    @Nullable S shard;
    int recordsInRound;
    OpenTransactions openTransactions = new OpenTransactions();

    /** The transaction markers that arrived during the load, which may not have read them. */
    final List<Marker> earlyMarkers = new ArrayList<>();

    Slot(int partition) {
      this.partition = partition;
      this.lane = lanes.of(partition);
      this.time = new ShardTime(lane, () -> onAlarm(this));
    }
  }

  /**
   * Creates a runtime.
   *
   * @param topic the internal topic's name, for logging
   * @param lanes the lanes across which shards are distributed
   * @param loader runs loads, which block on disk I/O, in parallel if it has several threads
   * @param factory creates an empty shard
   * @param compression the compression of appended batches
   */
  public ShardRuntime(
      String topic,
      LaneGroup lanes,
      Executor loader,
      Supplier<S> factory,
      ShardLog shardLog,
      ShardCheckpoints checkpoints,
      Compression compression) {
    this.topic = topic;
    this.lanes = lanes;
    this.loader = loader;
    this.factory = factory;
    this.shardLog = shardLog;
    this.checkpoints = checkpoints;
    this.compression = compression;
  }

  // ---- leadership ----

  /**
   * Loads the shard of a partition that this broker now leads. Stale leader epochs are ignored.
   * Thread-safe.
   */
  public void onLeading(int partition, int leaderEpoch) {
    Slot slot = slots.computeIfAbsent(partition, Slot::new);
    slot.lane.execute(
        () -> {
          if (leaderEpoch > slot.leaderEpoch) {
            unload(slot);
            slot.leaderEpoch = leaderEpoch;
            slot.loading = true;
            slot.reloadPauseMs = MIN_RELOAD_PAUSE_MS;
            startLoad(slot);
          }
        });
  }

  /**
   * Unloads the shard of a partition that this broker no longer leads. Thread-safe.
   *
   * @param leaderEpoch ignored if stale, unless it is {@link #ANY_EPOCH} or less
   */
  public void onResigned(int partition, int leaderEpoch) {
    Slot slot = slots.get(partition);
    if (slot != null) {
      slot.lane.execute(
          () -> {
            if (leaderEpoch < 0 || leaderEpoch >= slot.leaderEpoch) {
              // A deleted partition may be recreated, with leader epochs starting over.
              slot.leaderEpoch = Math.max(leaderEpoch, ANY_EPOCH);
              unload(slot);
            }
          });
    }
  }

  private void startLoad(Slot slot) {
    slot.earlyMarkers.clear(); // these markers are in the log that is about to be read
    slot.time.disarm();
    slot.time = new ShardTime(slot.lane, () -> onAlarm(slot));
    int load = ++slot.loads;
    loader.execute(() -> load(slot, load));
  }

  private void load(Slot slot, int load) {
    ShardReading<S> read =
        ShardReading.of(topic, slot.partition, factory, checkpoints, shardLog, unreadable);
    Consumer<ErrorCode> whenRead =
        outcome ->
            slot.lane.execute(
                () -> {
                  if (isCurrent(slot, load)) {
                    begin(slot, read, outcome);
                  }
                });
    if (read.error() == ErrorCode.NONE && read.shard().waitsForReplicas()) {
      shardLog.settle(slot.partition, whenRead);
    } else {
      whenRead.accept(read.error());
    }
  }

  /** Returns whether the load is still the latest one and has not been cancelled. */
  private boolean isCurrent(Slot slot, int load) {
    return slot.loads == load && slot.loading;
  }

  private void begin(Slot slot, ShardReading<S> read, ErrorCode outcome) {
    S shard = read.shard();
    ShardLoader replay = read.replay();
    Effects out = new Effects();
    if (outcome != ErrorCode.NONE || !wakeUp(slot, read, out)) {
      loadAgainLater(slot, outcome);
      return;
    }
    slot.loading = false;
    slot.shard = shard;
    slot.openTransactions = replay.openTransactions();
    carryOut(slot, shard, out);
    slot.earlyMarkers.forEach(marker -> endTransaction(slot, shard, marker));
    slot.earlyMarkers.clear();
    arm(slot);
    slot.recordsInRound = 0;
    countForCheckpoint(slot, replay.recordCount());
    loadTimes.add(read.tookMs());
    if (replay.recordCount() > 0 || read.checkpointOffset() > 0) {
      log.info(
          "Loaded coordinator state topic={} partition={} checkpointOffset={} records={}"
              + " skippedRecords={} ms={}",
          topic,
          slot.partition,
          read.checkpointOffset(),
          replay.recordCount(),
          read.passedOver(),
          read.tookMs());
    }
  }

  /**
   * Schedules another load attempt. Clients are directed here as long as this broker leads the
   * partition, so it keeps retrying: a disk error may be transient, and the log contents may
   * change.
   */
  private void loadAgainLater(Slot slot, ErrorCode outcome) {
    int pauseMs = slot.reloadPauseMs;
    slot.reloadPauseMs = Math.min(2 * pauseMs, MAX_RELOAD_PAUSE_MS);
    log.error(
        "Failed to load coordinator state, will retry; clients get COORDINATOR_LOAD_IN_PROGRESS"
            + " until then topic={} partition={} error={} retryInMs={}",
        topic,
        slot.partition,
        outcome,
        pauseMs);
    int failed = slot.loads;
    slot.lane.schedule(
        pauseMs,
        () -> {
          if (isCurrent(slot, failed)) {
            startLoad(slot);
          }
        });
  }

  /**
   * Reloads the shard after a wall clock jump. Otherwise it would act on the wrong time, for
   * example by expiring recent data.
   */
  private void loadAnew(Slot slot) {
    log.warn(
        "Detected a wall clock jump, reloading coordinator state topic={} partition={}",
        topic,
        slot.partition);
    unload(slot);
    slot.loading = true;
    int load = ++slot.loads;
    shardLog.settle( // in-flight appends must reach the log before it is read again
        slot.partition,
        error ->
            slot.lane.execute(
                () -> {
                  if (isCurrent(slot, load) && error == ErrorCode.NONE) {
                    startLoad(slot);
                  } else if (isCurrent(slot, load)) {
                    loadAgainLater(slot, error);
                  }
                }));
  }

  /**
   * Calls the shard's load callback and returns whether it succeeded. Inconsistent log contents may
   * make it throw. That leaves only this partition without a coordinator until the next attempt.
   */
  private boolean wakeUp(Slot slot, ShardReading<S> read, Effects out) {
    try {
      read.shard().onLoaded(slot.leaderEpoch, read.replay().openTransactions(), now(slot), out);
      return true;
    } catch (RuntimeException e) {
      log.error(
          "Failed to initialize the coordinator from inconsistent log records topic={}"
              + " partition={}",
          topic,
          slot.partition,
          e);
      return false;
    }
  }

  private void countForCheckpoint(Slot slot, long records) {
    slot.recordsInRound += (int) Math.min(records, ShardCheckpoints.RECORDS_PER_ROUND);
    if (slot.recordsInRound >= ShardCheckpoints.RECORDS_PER_ROUND) {
      slot.recordsInRound = 0;
      slot.lane.schedule(CHECKPOINT_DELAY_MS, () -> checkpoints.onRound(slot.partition));
    }
  }

  private void unload(Slot slot) {
    slot.loading = false;
    slot.earlyMarkers.clear();
    S shard = slot.shard;
    if (shard == null) {
      return;
    }
    slot.shard = null;
    Effects out = new Effects();
    shard.onUnloaded(now(slot), out);
    out.answers().forEach(Runnable::run);
  }

  /** Returns a summary of the partition load times in milliseconds. Thread-safe. */
  public SummaryReading loadTimes() {
    return loadTimes.read();
  }

  /** Returns the number of unreadable records skipped since startup. Thread-safe. */
  public long unreadableCount() {
    return unreadable.sum();
  }

  // ---- requests ----

  /**
   * Submits a task to a shard. Thread-safe.
   *
   * @param refused called instead of the task with {@code NOT_COORDINATOR}, {@code
   *     COORDINATOR_LOAD_IN_PROGRESS}, or {@code COORDINATOR_NOT_AVAILABLE} if the lane's queue is
   *     full
   */
  public void submit(int partition, Task<S> task, Consumer<ErrorCode> refused) {
    Slot slot = slots.get(partition);
    if (slot == null) {
      refused.accept(ErrorCode.NOT_COORDINATOR);
    } else if (!slot.lane.tryExecute(() -> run(slot, task, refused))) {
      refused.accept(ErrorCode.COORDINATOR_NOT_AVAILABLE);
    }
  }

  /**
   * Like {@link #submit}, for a task that takes only microseconds regardless of the shard's size.
   * If the lane is idle, the calling thread runs the task, which avoids two thread handoffs. A
   * large number of responses is still sent by the lane's own thread.
   */
  public void submitBrief(int partition, Task<S> task, Consumer<ErrorCode> refused) {
    Slot slot = slots.get(partition);
    if (slot == null) {
      refused.accept(ErrorCode.NOT_COORDINATOR);
    } else if (!slot.lane.tryExecuteHere(() -> run(slot, task, refused))) {
      refused.accept(ErrorCode.COORDINATOR_NOT_AVAILABLE);
    }
  }

  /**
   * Continues an operation that a shard has started, if the shard is still loaded. Never rejected
   * for overload. Thread-safe.
   */
  public void goOn(int partition, Task<S> task) {
    Slot slot = slots.get(partition);
    if (slot != null) {
      slot.lane.execute(() -> run(slot, task, refusal -> {}));
    }
  }

  /**
   * Runs a task on every loaded shard in turn, each on its own lane.
   *
   * @param whenSeen called on the last shard's lane with {@code NONE}, or the error of the first
   *     shard that was unavailable
   */
  public void forEach(Task<S> task, Consumer<ErrorCode> whenSeen) {
    next(new ArrayList<>(slots.values()), 0, ErrorCode.NONE, task, whenSeen);
  }

  private void next(
      List<Slot> left, int index, ErrorCode worst, Task<S> task, Consumer<ErrorCode> whenSeen) {
    if (index == left.size()) {
      whenSeen.accept(worst);
      return;
    }
    Slot slot = left.get(index);
    slot.lane.execute(
        () -> {
          ErrorCode error = worst;
          if (slot.shard != null) {
            run(slot, task, refusal -> {});
          } else if (slot.loading && worst == ErrorCode.NONE) {
            error = ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
          }
          next(left, index + 1, error, task, whenSeen);
        });
  }

  /**
   * Applies or discards a transaction's records once its marker is committed in the partition.
   * Thread-safe.
   *
   * @param offset the marker's offset
   */
  public void onMarker(int partition, long producerId, long offset, boolean committed) {
    Slot slot = slots.get(partition);
    if (slot != null) {
      Marker marker = new Marker(producerId, offset, committed);
      slot.lane.execute(
          () -> {
            S shard = slot.shard;
            if (shard != null) {
              endTransaction(slot, shard, marker);
              arm(slot);
            } else if (slot.loading) {
              slot.earlyMarkers.add(marker);
            }
          });
    }
  }

  private void endTransaction(Slot slot, S shard, Marker marker) {
    ReadableRecords records = new ReadableRecords(topic, slot.partition, shard, unreadable);
    int count =
        slot.openTransactions.end(marker.producerId, marker.offset, marker.committed, records);
    if (count > 0) {
      shard.onTransactionCommitted(now(slot));
    }
  }

  private void run(Slot slot, Task<S> task, Consumer<ErrorCode> refused) {
    S shard = slot.shard;
    if (shard == null) {
      refused.accept(
          slot.loading ? ErrorCode.COORDINATOR_LOAD_IN_PROGRESS : ErrorCode.NOT_COORDINATOR);
      return;
    }
    Effects out = new Effects();
    task.run(shard, now(slot), out);
    carryOut(slot, shard, out);
    arm(slot);
  }

  private void carryOut(Slot slot, S shard, Effects out) {
    List<Runnable> answers = out.answers();
    if (answers.size() > MAX_LENT_ANSWERS && slot.lane.isLent()) {
      // timer tasks always run on the lane's own thread
      slot.lane.schedule(0, () -> answers.forEach(Runnable::run));
    } else {
      answers.forEach(Runnable::run);
    }
    for (Effects.Append append : out.appends()) {
      if (slot.shard != shard) { // the shard was unloaded and must not write
        slot.lane.execute(() -> onAppended(slot, shard, append, ErrorCode.NOT_LEADER_OR_FOLLOWER));
        continue;
      }
      countForCheckpoint(slot, append.records().size());
      long writtenMs = slot.lane.clock().wallClockMs();
      shardLog.append(
          slot.partition,
          slot.leaderEpoch,
          encode(append, writtenMs),
          (error, offset) ->
              slot.lane.execute(
                  () -> {
                    // Unloading failed all other waiting requests, but not the one for this append.
                    ErrorCode outcome =
                        slot.shard == shard ? error : ErrorCode.NOT_LEADER_OR_FOLLOWER;
                    if (outcome == ErrorCode.NONE) {
                      onWritten(slot.openTransactions, append, offset, writtenMs);
                    }
                    onAppended(slot, shard, append, outcome);
                  }));
    }
  }

  private void onAppended(Slot slot, S shard, Effects.Append append, ErrorCode outcome) {
    Effects next = new Effects();
    append.whenCommitted().onCommitted(outcome, now(slot), next);
    carryOut(slot, shard, next);
    arm(slot);
  }

  /**
   * Tracks a committed append for open transactions. A marker follows its transaction's records
   * both in the log and on this lane.
   */
  private static void onWritten(
      OpenTransactions open, Effects.Append append, long firstOffset, long writtenMs) {
    Effects.Producer producer = append.producer();
    if (producer == null && open.isEmpty()) {
      return;
    }
    long offset = firstOffset;
    for (CoordinatorRecord record : append.records()) {
      if (producer == null) {
        open.onCounted(offset++, Bytes.wrap(record.key()));
      } else {
        open.add(producer.id(), offset++, record, writtenMs);
      }
    }
  }

  private ByteBuf encode(Effects.Append append, long nowMs) {
    ByteBuf out = PooledByteBufAllocator.DEFAULT.ioBuffer(INITIAL_BATCH_BYTES);
    try {
      return encode(append, nowMs, out, compression);
    } catch (StorageException libraryNotLoaded) {
      return encode(append, nowMs, out.clear(), Compression.NONE);
    }
  }

  private static ByteBuf encode(Effects.Append append, long nowMs, ByteBuf out, Compression codec) {
    RecordBatchBuilder batch = new RecordBatchBuilder(out).compression(codec);
    Effects.Producer producer = append.producer();
    if (producer != null) {
      batch.producer(producer.id(), producer.epoch(), RecordBatch.NO_SEQUENCE, true);
    }
    for (CoordinatorRecord record : append.records()) {
      batch.append(nowMs, record.key(), record.value());
    }
    batch.finish();
    return out;
  }

  // ---- timers ----

  private long now(Slot slot) {
    return slot.time.nowMs();
  }

  private void arm(Slot slot) {
    S shard = slot.shard;
    if (shard != null) {
      slot.time.wakeBy(shard.wakeAtMs());
    }
  }

  private void onAlarm(Slot slot) {
    S shard = slot.shard;
    if (shard == null) {
      return;
    }
    if (shard.startsOverWhenClockIsSet() && slot.time.isOff()) {
      loadAnew(slot);
      return;
    }
    Effects out = new Effects();
    shard.onTime(now(slot), out);
    carryOut(slot, shard, out);
    arm(slot);
  }
}
