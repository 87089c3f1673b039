package io.castellan.server.kafka.coordinator;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.server.config.RetryBackoff;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.LaneGroup;
import io.castellan.server.metrics.ConcurrentSummaryMetric;
import io.castellan.server.metrics.SummaryMetricSnapshot;
import io.castellan.server.storage.StorageException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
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
public final class CoordinatorRuntime<S extends CoordinatorShard> {
  private static final Logger log = LoggerFactory.getLogger(CoordinatorRuntime.class);
  private static final int INITIAL_BATCH_BYTES = 512;

  /**
   * A special leader epoch for resignations. The coordinator resigns without comparing epochs and
   * forgets its current epoch, so that a later election with any epoch is accepted.
   */
  static final int ANY_EPOCH = -1;

  /**
   * The maximum number of responses that a task may send while it runs on the submitter's thread.
   * If a task has more responses, the lane's thread sends them, so that the submitter is not
   * delayed.
   */
  private static final int MAX_INLINE_RESPONSES = 16;

  /** Between attempts to load a shard. */
  private static final RetryBackoff BACKOFF = new RetryBackoff(1_000, 60_000);

  private final String topic;
  private final LaneGroup lanes;
  private final CoordinatorShardLoader<S> loader;
  private final CoordinatorLog shardLog;
  private final Compression compression;
  private final Map<Integer, PartitionContext> contexts = new ConcurrentHashMap<>();
  private final ConcurrentSummaryMetric loadTimes = new ConcurrentSummaryMetric();
  private volatile @Nullable AppendTimes appendTimes;

  /**
   * An operation on a coordinator shard, which is the state of one partition of the coordinator's
   * internal topic.
   */
  public interface Task<S> {
    /** Runs the operation on the shard's lane. */
    void run(S shard, long nowMs, CoordinatorResult out);
  }

  private record Marker(long producerId, long offset, boolean committed) {}

  /** The runtime state of one partition. Owned by its lane; metrics read the volatile fields. */
  private final class PartitionContext {
    final int partition;
    final Lane lane;
    int leaderEpoch = ANY_EPOCH;
    volatile boolean loading;

    /** What requests get while the shard is loading. */
    ErrorCode loadError = ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;

    /**
     * Incremented at the start of each load, so that the results of superseded loads are ignored.
     */
    int loadGeneration;

    volatile int failedLoads;
    CoordinatorTimer timer;
    volatile @Nullable S shard;
    PendingTransactionalRecords openTransactions = new PendingTransactionalRecords();

    /**
     * The transaction markers that arrived while the shard was loading. They are applied
     * afterwards, because the load may not have read them from the log.
     */
    final List<Marker> earlyMarkers = new ArrayList<>();

    PartitionContext(int partition) {
      this.partition = partition;
      this.lane = lanes.forHash(partition);
      this.timer = new CoordinatorTimer(lane, () -> onTimer(this));
    }
  }

  /**
   * Creates a runtime.
   *
   * @param lanes the lanes across which shards are distributed
   * @param compression the compression of appended batches
   */
  public CoordinatorRuntime(
      LaneGroup lanes, CoordinatorShardLoader<S> loader, Compression compression) {
    this.topic = loader.topic();
    this.lanes = lanes;
    this.loader = loader;
    this.shardLog = loader.log();
    this.compression = compression;
  }

  // ---- leadership ----

  /**
   * Loads the shard of a partition that this broker now leads. Stale leader epochs are ignored.
   * Thread-safe.
   */
  public void onElection(int partition, int leaderEpoch) {
    PartitionContext context = contexts.computeIfAbsent(partition, PartitionContext::new);
    context.lane.execute(() -> {
      if (leaderEpoch > context.leaderEpoch) {
        unload(context);
        context.leaderEpoch = leaderEpoch;
        context.loading = true;
        context.failedLoads = 0;
        startLoad(context);
      }
    });
  }

  /**
   * Unloads the shard of a partition that this broker no longer leads. Thread-safe.
   *
   * @param leaderEpoch the call is ignored if this epoch is stale; {@link #ANY_EPOCH} or less
   *     always unloads the shard
   */
  public void onResignation(int partition, int leaderEpoch) {
    PartitionContext context = contexts.get(partition);
    if (context != null) {
      context.lane.execute(() -> {
        if (leaderEpoch < 0 || leaderEpoch >= context.leaderEpoch) {
          // If the given leader epoch is negative, forget the last known epoch. The partition
          // may have been deleted, and its leader epochs start over if it is recreated.
          context.leaderEpoch = Math.max(leaderEpoch, ANY_EPOCH);
          unload(context);
        }
      });
    }
  }

  private void startLoad(PartitionContext context) {
    // Discard the transaction markers that were buffered during an earlier load attempt, because
    // this attempt reads them from the log.
    context.earlyMarkers.clear();
    context.timer.cancel();
    context.timer = new CoordinatorTimer(context.lane, () -> onTimer(context));
    int generation = ++context.loadGeneration;
    loader.load(context.partition, result -> onShardRead(context, generation, result));
  }

  /** Hands a loaded shard to its lane. Runs on the loading thread. */
  private void onShardRead(
      PartitionContext context, int generation, CoordinatorLoadResult<S> loadResult) {
    Consumer<ErrorCode> onLoaded =
        outcome ->
            context.lane.execute(() -> {
              if (isCurrent(context, generation)) {
                activate(context, loadResult, outcome);
              } else {
                loadResult.shard().onUnloaded(now(context), new CoordinatorResult());
              }
            });
    if (loadResult.error() == ErrorCode.NONE && loadResult.shard().waitsForReplicas()) {
      shardLog.awaitReplication(context.partition, onLoaded);
    } else {
      onLoaded.accept(loadResult.error());
    }
  }

  /**
   * Returns whether the given attempt to load the shard is still the latest one and has not been
   * cancelled.
   */
  private boolean isCurrent(PartitionContext context, int generation) {
    return context.loadGeneration == generation && context.loading;
  }

  private void activate(
      PartitionContext context, CoordinatorLoadResult<S> loadResult, ErrorCode outcome) {
    S shard = loadResult.shard();
    CoordinatorLoader logLoader = loadResult.loader();
    CoordinatorResult out = new CoordinatorResult();
    if (outcome != ErrorCode.NONE || !tryInitialize(context, loadResult, out)) {
      shard.onUnloaded(now(context), new CoordinatorResult());
      scheduleReload(context, outcome);
      return;
    }
    context.loading = false;
    context.shard = shard;
    context.openTransactions = logLoader.openTransactions();
    applyEffects(context, shard, out);
    context.earlyMarkers.forEach(marker -> endTransaction(context, shard, marker));
    context.earlyMarkers.clear();
    scheduleTimer(context);
    loadTimes.add(loadResult.durationMs());
    // A start loads up to 50 partitions of each topic, so only the remarkable loads get a line.
    if (loadResult.durationMs() >= 1000 || loadResult.skippedRecords() > 0) {
      log.info(
          "Loaded coordinator state topic={} partition={} records={} skippedRecords={} ms={}",
          topic,
          context.partition,
          logLoader.recordCount(),
          loadResult.skippedRecords(),
          loadResult.durationMs());
    }
  }

  /**
   * Schedules another attempt to load the shard. Retries continue as long as this broker leads the
   * partition, because clients have no other coordinator to use. A retry can succeed if a disk
   * error was transient or the log contents have changed.
   */
  private void scheduleReload(PartitionContext context, ErrorCode outcome) {
    int failures = context.failedLoads + 1;
    context.failedLoads = failures;
    long backoffMs = BACKOFF.delayMs(failures);
    // Clients would retry CORRUPT_MESSAGE from a coordinator silently.
    context.loadError =
        outcome == ErrorCode.CORRUPT_MESSAGE
            ? ErrorCode.UNKNOWN_SERVER_ERROR
            : ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
    log.error(
        "Failed to load coordinator state, will retry; clients get {} until then topic={} partition={} error={} retryInMs={}",
        context.loadError,
        topic,
        context.partition,
        outcome,
        backoffMs);
    int failedGeneration = context.loadGeneration;
    context.lane.schedule(
        backoffMs,
        () -> {
          if (isCurrent(context, failedGeneration)) {
            startLoad(context);
          }
        });
  }

  /**
   * Reloads the shard after a wall clock jump. Otherwise it would act on the wrong time, for
   * example by expiring recent data.
   */
  private void reloadAfterClockJump(PartitionContext context) {
    log.warn(
        "The system clock jumped; reloading the group or transaction coordinator's state to recompute its timeouts topic={} partition={}",
        topic,
        context.partition);
    reload(context, false);
  }

  private void reload(PartitionContext context, boolean backOff) {
    unload(context);
    context.loading = true;
    int generation = ++context.loadGeneration;
    // Wait for in-flight appends, which must reach the log before the shard is reloaded from it.
    shardLog.awaitReplication(
        context.partition,
        error ->
            context.lane.execute(() -> {
              if (isCurrent(context, generation) && error == ErrorCode.NONE && !backOff) {
                startLoad(context);
              } else if (isCurrent(context, generation)) {
                scheduleReload(context, backOff ? ErrorCode.UNKNOWN_SERVER_ERROR : error);
              }
            }));
  }

  /**
   * Initializes a coordinator shard after its log has been loaded. Returns false if the shard
   * throws because its records are inconsistent. That partition then has no coordinator until the
   * next load attempt; other partitions are unaffected.
   */
  private boolean tryInitialize(
      PartitionContext context, CoordinatorLoadResult<S> loadResult, CoordinatorResult out) {
    try {
      loadResult
          .shard()
          .onLoaded(context.leaderEpoch, loadResult.loader().openTransactions(), now(context), out);
      if (shardLog.mayHaveLostTail(context.partition)) {
        loadResult.shard().onTailLost(now(context), out);
      }
      return true;
    } catch (RuntimeException | StackOverflowError e) {
      log.error(
          "Failed to load the coordinator state from a partition of an internal topic, because its records are inconsistent topic={} partition={}",
          topic,
          context.partition,
          e);
      return false;
    }
  }

  private void unload(PartitionContext context) {
    context.loading = false;
    context.loadError = ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
    context.earlyMarkers.clear();
    S shard = context.shard;
    if (shard == null) {
      return;
    }
    context.shard = null;
    CoordinatorResult out = new CoordinatorResult();
    shard.onUnloaded(now(context), out);
    out.responses().forEach(Runnable::run);
  }

  /** Returns a summary of the partition load times in milliseconds. Thread-safe. */
  public SummaryMetricSnapshot loadTimes() {
    return loadTimes.read();
  }

  /** Returns the number of partitions in a state: active, loading or failed. Thread-safe. */
  public long partitionCount(String state) {
    return contexts.values().stream()
        .filter(each ->
            each.shard != null
                ? state.equals("active")
                : each.loading && state.equals(each.failedLoads == 0 ? "loading" : "failed"))
        .count();
  }

  /** Records from now on how long each append takes. Thread-safe. */
  public void timeAppends(AppendTimes times) {
    appendTimes = times;
  }

  /** Returns the number of unreadable records skipped since startup. Thread-safe. */
  public long unreadableCount() {
    return loader.unreadableCount();
  }

  // ---- requests ----

  /**
   * Submits a task to a shard. Thread-safe.
   *
   * @param onError called instead of the task with {@code NOT_COORDINATOR}, {@code
   *     COORDINATOR_LOAD_IN_PROGRESS}, {@code UNKNOWN_SERVER_ERROR} if the log is damaged, or
   *     {@code COORDINATOR_NOT_AVAILABLE} if the lane's queue is full
   */
  public void submit(int partition, Task<S> task, Consumer<ErrorCode> onError) {
    PartitionContext context = contexts.get(partition);
    if (context == null) {
      onError.accept(ErrorCode.NOT_COORDINATOR);
    } else if (!context.lane.tryExecute(() -> run(context, task, onError))) {
      onError.accept(ErrorCode.COORDINATOR_NOT_AVAILABLE);
    }
  }

  /**
   * Submits a task like {@link #submit}, but runs it on the calling thread if the lane is idle,
   * which avoids two thread handoffs. Use it only for tasks that take microseconds regardless of
   * the shard's size. If the task produces many responses, the lane's own thread sends them.
   */
  public void submitBrief(int partition, Task<S> task, Consumer<ErrorCode> onError) {
    PartitionContext context = contexts.get(partition);
    if (context == null) {
      onError.accept(ErrorCode.NOT_COORDINATOR);
    } else if (!context.lane.tryExecuteInline(() -> run(context, task, onError))) {
      onError.accept(ErrorCode.COORDINATOR_NOT_AVAILABLE);
    }
  }

  /**
   * Runs a follow-up task of an operation that a shard has already started, if the shard is still
   * loaded. Unlike a new request, the task is accepted even when the lane's queue is full.
   * Thread-safe.
   */
  public void resume(int partition, Task<S> task) {
    PartitionContext context = contexts.get(partition);
    if (context != null) {
      context.lane.execute(() -> run(context, task, rejection -> {}));
    }
  }

  /**
   * Runs a task on every loaded shard in turn, each on its own lane.
   *
   * @param onComplete called on the last shard's lane with {@code NONE}, or the error of the first
   *     shard that was unavailable
   */
  public void forEach(Task<S> task, Consumer<ErrorCode> onComplete) {
    runOnNext(new ArrayList<>(contexts.values()), 0, ErrorCode.NONE, task, onComplete);
  }

  private void runOnNext(
      List<PartitionContext> allContexts,
      int index,
      ErrorCode firstError,
      Task<S> task,
      Consumer<ErrorCode> onComplete) {
    if (index == allContexts.size()) {
      onComplete.accept(firstError);
      return;
    }
    PartitionContext context = allContexts.get(index);
    context.lane.execute(() -> {
      ErrorCode error = firstError;
      if (context.shard != null) {
        run(context, task, rejection -> {});
      } else if (context.loading && firstError == ErrorCode.NONE) {
        error = context.loadError;
      }
      runOnNext(allContexts, index + 1, error, task, onComplete);
    });
  }

  /**
   * Applies or discards a transaction's records once its marker is committed in the partition.
   * Thread-safe.
   *
   * @param offset the marker's offset
   */
  public void onMarker(int partition, long producerId, long offset, boolean committed) {
    PartitionContext context = contexts.get(partition);
    if (context != null) {
      Marker marker = new Marker(producerId, offset, committed);
      context.lane.execute(() -> {
        S shard = context.shard;
        if (shard != null) {
          endTransaction(context, shard, marker);
          scheduleTimer(context);
        } else if (context.loading) {
          context.earlyMarkers.add(marker);
        }
      });
    }
  }

  private void endTransaction(PartitionContext context, S shard, Marker marker) {
    LenientReplayer sink = loader.sinkFor(context.partition, shard);
    int count =
        context.openTransactions.completeTransaction(
            marker.producerId, marker.offset, marker.committed, sink);
    if (count > 0) {
      shard.onTransactionCommitted(now(context));
    }
    shard.onTransactionEnded();
  }

  private void run(PartitionContext context, Task<S> task, Consumer<ErrorCode> onError) {
    S shard = context.shard;
    if (shard == null) {
      onError.accept(context.loading ? context.loadError : ErrorCode.NOT_COORDINATOR);
      return;
    }
    if (!tryRun(context, shard, task, false)) {
      onError.accept(ErrorCode.UNKNOWN_SERVER_ERROR);
    }
  }

  /**
   * Runs a task and applies its effects. A task that throws may have changed the shard halfway, but
   * has written nothing, so the shard is loaded again from its log.
   *
   * @param recurs whether the loaded shard would run the same task again by itself
   */
  @SuppressWarnings("ReferenceEquality") // A reload replaces the shard.
  private boolean tryRun(PartitionContext context, S shard, Task<S> task, boolean recurs) {
    CoordinatorResult out = new CoordinatorResult();
    try {
      task.run(shard, now(context), out);
    } catch (RuntimeException | StackOverflowError e) {
      log.error(
          "A coordinator operation failed unexpectedly; reloading the partition's state topic={} partition={}",
          topic,
          context.partition,
          e);
      if (context.shard == shard) {
        reload(context, recurs);
      }
      return false;
    }
    applyEffects(context, shard, out);
    scheduleTimer(context);
    return true;
  }

  @SuppressWarnings("ReferenceEquality") // A reload replaces the shard.
  private void applyEffects(PartitionContext context, S shard, CoordinatorResult out) {
    List<Runnable> responses = out.responses();
    if (responses.size() > MAX_INLINE_RESPONSES && context.lane.isRunningInline()) {
      // This task is running inline on the caller's thread, and sending many responses there would
      // delay the caller. Schedule the responses with zero delay, so that the lane's own thread
      // sends them.
      context.lane.schedule(0, () -> responses.forEach(Runnable::run));
    } else {
      responses.forEach(Runnable::run);
    }
    for (CoordinatorResult.Append append : out.appends()) {
      if (context.shard != shard) {
        // The shard has been unloaded, so fail its append instead of writing it.
        context.lane.execute(
            () -> onAppended(context, shard, append, ErrorCode.NOT_LEADER_OR_FOLLOWER));
        continue;
      }
      long writtenMs = context.lane.clock().wallClockMs();
      BiConsumer<ErrorCode, Long> whenCommitted =
          (error, offset) ->
              context.lane.execute(() -> {
                // If the shard was unloaded while this append was in flight, report the append
                // as failed. Otherwise the requests that wait for the append would never get an
                // error response.
                ErrorCode outcome =
                    context.shard == shard ? error : ErrorCode.NOT_LEADER_OR_FOLLOWER;
                if (outcome == ErrorCode.NONE) {
                  onWritten(context.openTransactions, append, offset, writtenMs);
                }
                onAppended(context, shard, append, outcome);
              });
      ByteBuf batch = encode(append, writtenMs);
      AppendTimes times = appendTimes;
      if (times == null) {
        shardLog.append(context.partition, context.leaderEpoch, batch, whenCommitted);
      } else {
        AppendTimes.Timer timer = times.new Timer(context.lane.clock(), whenCommitted);
        shardLog.append(context.partition, context.leaderEpoch, batch, timer::onWritten, timer);
      }
    }
  }

  private void onAppended(
      PartitionContext context, S shard, CoordinatorResult.Append append, ErrorCode outcome) {
    tryRun(
        context,
        shard,
        (same, nowMs, next) -> append.whenCommitted().onCommitted(outcome, nowMs, next),
        true);
  }

  /**
   * Passes newly appended records to the buffer that tracks open transactions. The buffer always
   * gets a transaction's records before its commit or abort marker, because appends complete on
   * this lane in log order.
   */
  private static void onWritten(
      PendingTransactionalRecords open,
      CoordinatorResult.Append append,
      long firstOffset,
      long writtenMs) {
    CoordinatorResult.Producer producer = append.producer();
    if (producer == null && open.isEmpty()) {
      return;
    }
    long offset = firstOffset;
    for (CoordinatorRecord record : append.records()) {
      if (producer == null) {
        open.onApplied(offset++, Bytes.wrap(record.key()));
      } else {
        open.add(producer.id(), offset++, record, writtenMs);
      }
    }
  }

  private ByteBuf encode(CoordinatorResult.Append append, long nowMs) {
    ByteBuf out = PooledByteBufAllocator.DEFAULT.ioBuffer(INITIAL_BATCH_BYTES);
    try {
      return encode(append, nowMs, out, compression);
    } catch (StorageException libraryNotLoaded) {
      return encode(append, nowMs, out.clear(), Compression.NONE);
    }
  }

  private static ByteBuf encode(
      CoordinatorResult.Append append, long nowMs, ByteBuf out, Compression codec) {
    RecordBatchBuilder batch = new RecordBatchBuilder(out).compression(codec);
    CoordinatorResult.Producer producer = append.producer();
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

  private long now(PartitionContext context) {
    return context.timer.nowMs();
  }

  private void scheduleTimer(PartitionContext context) {
    S shard = context.shard;
    if (shard != null) {
      context.timer.scheduleAt(shard.wakeAtMs());
    }
  }

  private void onTimer(PartitionContext context) {
    S shard = context.shard;
    if (shard == null) {
      return;
    }
    if (shard.reloadsOnClockJump() && context.timer.hasClockJumped()) {
      reloadAfterClockJump(context);
      return;
    }
    tryRun(context, shard, CoordinatorShard::onTime, true);
  }
}
