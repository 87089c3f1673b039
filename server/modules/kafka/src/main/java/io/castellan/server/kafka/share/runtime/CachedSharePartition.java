package io.castellan.server.kafka.share.runtime;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.log.RemoteLog;
import io.castellan.server.kafka.log.segment.TimestampAndOffset;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.kafka.partition.PartitionRole;
import io.castellan.server.kafka.share.partition.DeadLetterOffsetRange;
import io.castellan.server.kafka.share.partition.PersistedSharePartitionState;
import io.castellan.server.kafka.share.partition.SharePartition;
import io.castellan.server.kafka.share.partition.SharePartitionConfig;
import io.castellan.server.kafka.share.partition.SharePartitionKey;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.ScheduledTaskHandle;
import io.castellan.server.metrics.MetricLabels;
import io.castellan.server.storage.StorageException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the in-memory state of one share partition on the partition leader. The state is read from
 * the share coordinator on first use. It is unloaded when leadership moves, when the coordinator
 * fences it, or after a period without use. Owned by the share partition's lane.
 */
final class CachedSharePartition {
  private static final Logger log = LoggerFactory.getLogger(CachedSharePartition.class);

  /**
   * How long an unused share partition stays loaded. Reloading it costs one share coordinator
   * request.
   */
  private static final long IDLE_TIMEOUT_MS = 300_000;

  /**
   * The delay between waking a delayed share fetch and checking whether it acquired the available
   * records. If it did not, another fetch is woken. The delay doubles on each check.
   */
  private static final long RECHECK_DELAY_MS = 10;

  private final SharePartitionKey key;
  private final Lane lane;
  private final ShareStatePersister persister;
  private final DeadLetterWriter deadLetters;
  private final Supplier<SharePartitionConfig> config;
  private final SharePartitionMetrics metrics;
  private final Consumer<CachedSharePartition> onUnused;
  private final List<QueuedTask> waiting = new ArrayList<>();
  private final ArrayDeque<ShareFetchWaiter> fetchWaiters = new ArrayDeque<>();
  private @Nullable PartitionHandle partition;
  private @Nullable SharePartition sharePartition;
  private int leaderEpoch = -1;
  private boolean loading;
  private long loadStartNanos;

  /**
   * Whether the share partition should be unloaded because its group has no more share sessions on
   * this broker.
   */
  private boolean evictionRequested;

  private boolean recheckScheduled;

  private @Nullable ScheduledTaskHandle timer;
  private long timerDeadlineMs = Long.MAX_VALUE;
  private long lastUsedMs;

  /** An operation that runs once the share partition's state has been loaded. */
  interface Task {
    /** Runs this task against the loaded share partition. Called on the share partition's lane. */
    void run(
        SharePartition sharePartition,
        PartitionHandle partition,
        SharePartitionConfig config,
        long nowMs);
  }

  private record QueuedTask(Task task, Consumer<ErrorCode> onError) {}

  /**
   * Creates a holder whose share partition is not loaded yet.
   *
   * @param onUnused runs on the lane when the share partition is neither loaded nor being loaded,
   *     and no task is waiting for it
   */
  CachedSharePartition(
      SharePartitionKey key,
      Lane lane,
      ShareStatePersister persister,
      DeadLetterWriter deadLetters,
      Supplier<SharePartitionConfig> config,
      SharePartitionMetrics metrics,
      Consumer<CachedSharePartition> onUnused) {
    this.key = key;
    this.lane = lane;
    this.persister = persister;
    this.deadLetters = deadLetters;
    this.config = config;
    this.metrics = metrics;
    this.onUnused = onUnused;
  }

  private long now() {
    return lane.clock().monotonicMs();
  }

  /**
   * Runs a task on the share partition, reading its state first if necessary.
   *
   * @param onError called instead if the task cannot run
   */
  void run(PartitionHandle handle, Task task, Consumer<ErrorCode> onError) {
    lastUsedMs = now();
    evictionRequested = false;
    PartitionRole role = handle.role();
    if (sharePartition != null && !stillLeads(handle, role, sharePartition)) {
      unload(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    }
    if (!role.isLeader()) {
      onError.accept(role.error());
      removeIfUnused();
    } else if (sharePartition != null) {
      task.run(sharePartition, handle, config.get(), now());
      scheduleTimer();
    } else {
      waiting.add(new QueuedTask(task, onError));
      if (!loading) {
        load(handle, role.leaderEpoch());
      }
    }
  }

  /**
   * Returns whether this broker has led the partition continuously since it read the share state.
   *
   * <p>In ZooKeeper mode the leader epoch also rises when a follower stops, and members must then
   * keep their acquired records. If the epoch rose by exactly one, no other broker can have led in
   * between. After a larger increase, the state must be read again.
   *
   * <p>State writes keep using the leader epoch in which the state was read. That is safe, because
   * any later leader has a higher epoch and fences them.
   */
  private boolean stillLeads(PartitionHandle handle, PartitionRole role, SharePartition current) {
    if (!role.isLeader() || !handle.equals(partition) || current.isFenced()) {
      return false;
    }
    if (role.leaderEpoch() == leaderEpoch + 1) {
      leaderEpoch++;
    }
    return role.leaderEpoch() == leaderEpoch;
  }

  /** Runs a task only if the share partition is loaded. */
  void runIfLoaded(Task task) {
    if (sharePartition != null && partition != null) {
      task.run(sharePartition, partition, config.get(), now());
      scheduleTimer();
    }
  }

  /** Returns what the metrics report, or null if the share partition is not loaded. */
  SharePartitionMetrics.@Nullable Sample sample() {
    if (sharePartition == null || partition == null) {
      return null;
    }
    return new SharePartitionMetrics.Sample(
        MetricLabels.of(
            "group", key.groupId(),
            "topic", partition.topicPartition().topic(),
            "partition", Integer.toString(key.partition())),
        sharePartition.stats());
  }

  private void load(PartitionHandle handle, int epoch) {
    loading = true;
    loadStartNanos = lane.clock().nanoTime();
    persister.read(
        key,
        epoch,
        (error, state) -> lane.execute(() -> searchRemote(handle, epoch, error, state)));
  }

  private void searchRemote(
      PartitionHandle handle,
      int epoch,
      ErrorCode error,
      @Nullable PersistedSharePartitionState state) {
    if (state == null
        || state.startOffset() != PersistedSharePartitionState.NO_OFFSET
        || handle.view().remote() == null) {
      onRead(handle, epoch, error, state, null);
      return;
    }
    var _ =
        ShareFetchReader.remoteStartOffset(handle.view(), config.get(), lane.clock().wallClockMs())
            .whenCompleteAsync(
                (found, failure) ->
                    onRead(
                        handle,
                        epoch,
                        failure == null ? error : RemoteLog.errorOf(failure.getCause()),
                        failure == null ? state : null,
                        found),
                lane);
  }

  private void onRead(
      PartitionHandle handle,
      int epoch,
      ErrorCode error,
      @Nullable PersistedSharePartitionState state,
      @Nullable TimestampAndOffset remoteStart) {
    loading = false;
    List<QueuedTask> queuedTasks = List.copyOf(waiting);
    waiting.clear();
    if (state == null) {
      logReadFailure(error);
      reject(queuedTasks, error);
      return;
    }
    boolean needsStartOffset = state.startOffset() == PersistedSharePartitionState.NO_OFFSET;
    LogView view = handle.view();
    PersistedSharePartitionState initialState;
    try {
      initialState =
          needsStartOffset
              ? state.withStartOffset(
                  remoteStart != null ? remoteStart.offset() : initialStartOffset(view))
              : state;
    } catch (StorageException e) {
      reject(queuedTasks, handle.onReadFailure(view, e));
      return;
    }
    SharePartition[] self = new SharePartition[1];
    SharePartition fresh =
        new SharePartition(
            key,
            config,
            epoch,
            initialState,
            write ->
                persister.write(write, outcome -> lane.execute(() -> onWritten(self[0], outcome))));
    self[0] = fresh;
    sharePartition = fresh;
    partition = handle;
    leaderEpoch = epoch;
    metrics.onLoaded(lane.clock().nanoTime() - loadStartNanos);
    if (needsStartOffset) {
      fresh.persistStartOffset(now());
    }
    log.debug(
        "Loaded share partition state sharePartition={} startOffset={}",
        key,
        initialState.startOffset());
    writeDeadLetters(fresh, handle);
    queuedTasks.forEach(queued -> run(handle, queued.task, queued.onError));
  }

  private void logReadFailure(ErrorCode error) {
    if (error == ErrorCode.INVALID_REQUEST) {
      log.warn(
          "A share consumer gets no records from a partition for which its group has no state."
              + " If it is a member of the group, stop the members and reset the offsets with"
              + " kafka-share-groups.sh sharePartition={}",
          key);
    } else if (ShareStatePersister.isUnavailable(error) || error == ErrorCode.FENCED_LEADER_EPOCH) {
      log.debug("Waiting for the share coordinator sharePartition={} error={}", key, error);
    } else {
      log.warn("Failed to load a share partition sharePartition={} error={}", key, error);
    }
  }

  private long initialStartOffset(LogView view) {
    return ShareFetchReader.initialStartOffset(view, config.get(), lane.clock().wallClockMs());
  }

  private void reject(List<QueuedTask> queuedTasks, ErrorCode error) {
    queuedTasks.forEach(queued -> queued.onError.accept(error));
    removeIfUnused();
  }

  private void onWritten(SharePartition origin, ErrorCode error) {
    if (!origin.equals(sharePartition)) {
      // The share partition was unloaded while the state write was in flight, so the result is
      // ignored.
      return;
    }
    boolean completed = origin.onWritten(error, now());
    if (origin.isFenced()) {
      log.info(
          "The share coordinator rejected a state write because of a stale epoch; reloading the share partition"
              + " sharePartition={} error={}",
          key,
          error);
      unload(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    } else if (completed) {
      PartitionHandle source = partition;
      if (source != null) {
        writeDeadLetters(origin, source);
      }
      if (!fetchWaiters.isEmpty()) {
        wakeForRecords(origin, RECHECK_DELAY_MS);
      }
    }
    if (evictionRequested) {
      evict();
    }
    scheduleTimer();
  }

  private void writeDeadLetters(SharePartition origin, PartitionHandle source) {
    for (DeadLetterOffsetRange records : origin.pollDeadLetters()) {
      deadLetters.write(
          key, source, records, () -> lane.execute(() -> onDeadLettersWritten(origin, records)));
    }
  }

  private void onDeadLettersWritten(SharePartition origin, DeadLetterOffsetRange records) {
    if (origin.equals(sharePartition)) {
      origin.onDeadLettersWritten(records, now());
      scheduleTimer();
    }
  }

  /**
   * Unloads the share partition once its pending writes complete, because the group has no more
   * share sessions on this broker. The loaded state could become stale: the group may be deleted,
   * or its offsets reset, before it fetches again.
   */
  void evict() {
    evictionRequested = true;
    if (sharePartition != null && sharePartition.isIdle()) {
      unload(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    }
  }

  /** Registers a waiting fetch, to be woken when records may have become available. */
  void await(ShareFetchWaiter waiter) {
    fetchWaiters.removeIf(ShareFetchWaiter::isDone);
    fetchWaiters.add(waiter);
  }

  /**
   * Wakes at most one waiting share fetch per available record, starting with the one that has
   * waited longest. Waking all of them would be wasteful, because there may be hundreds and each
   * would read all its partitions again.
   *
   * <p>A woken fetch may take records from other partitions and leave this partition's records
   * unacquired. This partition is therefore checked again shortly afterwards.
   */
  private void wakeForRecords(SharePartition current, long recheckDelayMs) {
    PartitionHandle source = partition;
    if (source == null) {
      return;
    }
    long remaining =
        current.availableRecords(
            source.view().maxReadOffset(ShareFetchReader.isolation(config.get())));
    boolean wokeAny = false;
    while (remaining > 0 && !fetchWaiters.isEmpty()) {
      ShareFetchWaiter first = fetchWaiters.remove();
      if (!first.isDone()) {
        first.wake();
        remaining--;
        wokeAny = true;
      }
    }
    if (wokeAny && !recheckScheduled && !fetchWaiters.isEmpty()) {
      recheckScheduled = true;
      var _ = lane.schedule(recheckDelayMs, () -> recheck(current, 2 * recheckDelayMs));
    }
  }

  private void recheck(SharePartition expected, long recheckDelayMs) {
    recheckScheduled = false;
    if (expected.equals(sharePartition)) {
      wakeForRecords(expected, recheckDelayMs);
    }
  }

  private void wakeAll() {
    List<ShareFetchWaiter> waiters = List.copyOf(fetchWaiters);
    fetchWaiters.clear();
    waiters.forEach(ShareFetchWaiter::wake);
  }

  private void unload(ErrorCode error) {
    SharePartition before = sharePartition;
    sharePartition = null;
    partition = null;
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
    timerDeadlineMs = Long.MAX_VALUE;
    if (before != null) {
      before.close(error);
    }
    wakeAll();
    removeIfUnused();
  }

  /**
   * Queues a task that removes this holder from the share partition manager if its share partition
   * is no longer in use. A share partition that is being reloaded still counts as in use. This
   * prevents two holders from existing for the same share partition.
   */
  private void removeIfUnused() {
    lane.execute(() -> {
      if (sharePartition == null && !loading && waiting.isEmpty()) {
        wakeAll();
        onUnused.accept(this);
      }
    });
  }

  private void scheduleTimer() {
    SharePartition current = sharePartition;
    if (current == null) {
      return;
    }
    long wakeAtMs = Math.min(current.wakeAtMs(), lastUsedMs + IDLE_TIMEOUT_MS);
    if (wakeAtMs < timerDeadlineMs) {
      if (timer != null) {
        timer.cancel();
      }
      timerDeadlineMs = wakeAtMs;
      timer = lane.schedule(wakeAtMs - now(), this::onTimer);
    }
  }

  private void onTimer() {
    timer = null;
    timerDeadlineMs = Long.MAX_VALUE;
    SharePartition current = sharePartition;
    PartitionHandle handle = partition;
    if (current == null || handle == null) {
      return;
    }
    if (!stillLeads(handle, handle.role(), current)) {
      unload(ErrorCode.NOT_LEADER_OR_FOLLOWER);
      return;
    }
    current.onTime(now());
    if (now() >= lastUsedMs + IDLE_TIMEOUT_MS) {
      if (current.isIdle()) {
        unload(ErrorCode.NOT_LEADER_OR_FOLLOWER);
        return;
      }
      lastUsedMs = now();
    }
    scheduleTimer();
  }
}
