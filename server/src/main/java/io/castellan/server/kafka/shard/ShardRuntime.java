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
 * Runs the shards of one internal topic: loads a shard when this broker comes to lead its
 * partition, puts requests to it on its lane, carries out the effects and keeps its alarm.
 *
 * <p>Loading reads the disk, so it happens on another thread, into a shard that only that thread
 * sees; the loaded shard is then handed to its lane. Until then requests are told {@code
 * COORDINATOR_LOAD_IN_PROGRESS}.
 *
 * @param <S> what the shards are
 */
public final class ShardRuntime<S extends Shard> {
  private static final Logger log = LoggerFactory.getLogger(ShardRuntime.class);
  private static final int INITIAL_BATCH_BYTES = 512;

  /** In place of a leader epoch: whatever was known is over, and nothing is known from now on. */
  static final int ANY_EPOCH = -1;

  /** How many answers a thread gives that has only borrowed the lane and has work of its own. */
  private static final int MAX_LENT_ANSWERS = 16;

  /** How long to wait after a first load that failed; twice as long after each further one. */
  private static final int MIN_RELOAD_PAUSE_MS = 1000;

  private static final int MAX_RELOAD_PAUSE_MS = 60_000;

  /** Who has just loaded a shard may have others to load, whose clients wait. */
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

  /** A request to a shard. */
  public interface Task<S> {
    /** Decide. On the shard's lane. */
    void run(S shard, long nowMs, Effects out);
  }

  private record Marker(long producerId, long offset, boolean committed) {}

  /** One partition. Owned by its lane. */
  private final class Slot {
    final int partition;
    final Lane lane;
    int leaderEpoch = ANY_EPOCH;
    boolean loading;

    /** How often a load was begun: one that is not the last has come too late. */
    int loads;

    int reloadPauseMs = MIN_RELOAD_PAUSE_MS;
    ShardTime time;
    @Nullable S shard;
    int recordsInRound;
    OpenTransactions openTransactions = new OpenTransactions();

    /** Those that came while the log was read: it may have been read before they were in it. */
    final List<Marker> earlyMarkers = new ArrayList<>();

    Slot(int partition) {
      this.partition = partition;
      this.lane = lanes.of(partition);
      this.time = new ShardTime(lane, () -> onAlarm(this));
    }
  }

  /**
   * @param topic for log lines
   * @param lanes over which shards are spread
   * @param loader runs loads, which wait for the disk, several at once if it has the threads
   * @param factory makes an empty shard
   * @param compression of the batches that it writes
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
   * This broker leads a partition now: load its shard. From any thread; an older epoch than the
   * known is ignored.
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
   * This broker does not lead a partition any more. From any thread.
   *
   * @param leaderEpoch an older one than the known is ignored; {@link #ANY_EPOCH} or less is not
   */
  public void onResigned(int partition, int leaderEpoch) {
    Slot slot = slots.get(partition);
    if (slot != null) {
      slot.lane.execute(
          () -> {
            if (leaderEpoch < 0 || leaderEpoch >= slot.leaderEpoch) {
              // A partition that is gone may come back with the epochs of a new one.
              slot.leaderEpoch = Math.max(leaderEpoch, ANY_EPOCH);
              unload(slot);
            }
          });
    }
  }

  private void startLoad(Slot slot) {
    slot.earlyMarkers.clear(); // by now the log has them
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

  /** Whether the partition has not moved on since a load was begun. */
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
          "coordinator loaded topic={} partition={} checkpointOffset={} records={} passedOver={}"
              + " ms={}",
          topic,
          slot.partition,
          read.checkpointOffset(),
          replay.recordCount(),
          read.passedOver(),
          read.tookMs());
    }
  }

  /**
   * Clients are sent here as long as this broker leads the partition, so it goes on trying: a disk
   * may have failed for a moment only, and what stands in the log may change.
   */
  private void loadAgainLater(Slot slot, ErrorCode outcome) {
    int pauseMs = slot.reloadPauseMs;
    slot.reloadPauseMs = Math.min(2 * pauseMs, MAX_RELOAD_PAUSE_MS);
    log.error(
        "coordinator not loaded topic={} partition={} error={} nextTryMs={}",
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
   * The clock was wrong and is right now, or the other way round. What the shard would do next, for
   * instance forget what seems to be old, it would do by the wrong time.
   */
  private void loadAnew(Slot slot) {
    log.warn("clock was set: coordinator starts over topic={} partition={}", topic, slot.partition);
    unload(slot);
    slot.loading = true;
    int load = ++slot.loads;
    shardLog.settle( // what is on its way into the log must be in it when it is read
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
   * What a log says may contradict itself in ways that nobody has thought of. Then this partition
   * has no coordinator until the next try; the process, and those of all others, go on.
   */
  private boolean wakeUp(Slot slot, ShardReading<S> read, Effects out) {
    try {
      read.shard().onLoaded(slot.leaderEpoch, read.replay().openTransactions(), now(slot), out);
      return true;
    } catch (RuntimeException e) {
      log.error("log makes no sense topic={} partition={}", topic, slot.partition, e);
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

  /** How many milliseconds it took to read the log of each partition. Any thread. */
  public SummaryReading loadTimes() {
    return loadTimes.read();
  }

  /** How many records of the log were passed over since the start. Any thread. */
  public long unreadableCount() {
    return unreadable.sum();
  }

  // ---- requests ----

  /**
   * Put a request to a shard. From any thread.
   *
   * @param refused told, instead of running the task, why this broker cannot: {@code
   *     NOT_COORDINATOR}, {@code COORDINATOR_LOAD_IN_PROGRESS}, or {@code
   *     COORDINATOR_NOT_AVAILABLE} when it has too much to do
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
   * The same for what takes a shard no more than some microseconds, whatever its size, but for
   * answers to many: if the lane is idle the calling thread runs it, and nobody need be woken for
   * it or for its answer. Many answers are left to the lane's own thread.
   */
  public void submitBrief(int partition, Task<S> task, Consumer<ErrorCode> refused) {
    Slot slot = slots.get(partition);
    if (slot == null) {
      refused.accept(ErrorCode.NOT_COORDINATOR);
    } else if (!slot.lane.tryExecuteHere(() -> run(slot, task, refused))) {
      refused.accept(ErrorCode.COORDINATOR_NOT_AVAILABLE);
    }
  }

  /** Go on with what a shard has begun, if it is still there. From any thread; never refused. */
  public void goOn(int partition, Task<S> task) {
    Slot slot = slots.get(partition);
    if (slot != null) {
      slot.lane.execute(() -> run(slot, task, refusal -> {}));
    }
  }

  /**
   * Look at every shard that is loaded, one after another, each on its lane.
   *
   * @param whenSeen told, on the last shard's lane, the first reason why a shard could not be
   *     looked at, or {@code NONE}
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
   * A marker that ends a transaction is committed in a partition: what the transaction wrote there
   * counts from now on, or never. From any thread.
   *
   * @param offset of the marker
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
      slot.lane.schedule(0, () -> answers.forEach(Runnable::run)); // nobody borrows a lane for that
    } else {
      answers.forEach(Runnable::run);
    }
    for (Effects.Append append : out.appends()) {
      if (slot.shard != shard) { // it has no say any more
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
                    // A shard that was unloaded meanwhile has answered everyone itself, but for
                    // this.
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

  /** The marker comes behind the records of its transaction, in the log and on this lane alike. */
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

  // ---- time ----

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
