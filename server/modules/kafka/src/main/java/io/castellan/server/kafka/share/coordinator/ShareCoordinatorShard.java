package io.castellan.server.kafka.share.coordinator;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ShareStateRecord;
import io.castellan.server.heap.LoadGuard;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.heap.StateBudget.Account;
import io.castellan.server.heap.StateBudget.Scope;
import io.castellan.server.heap.StateKind;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.coordinator.CoordinatorShard;
import io.castellan.server.kafka.coordinator.OpenTxnKeys;
import io.castellan.server.kafka.share.partition.PersistedSharePartitionState;
import io.castellan.server.kafka.share.partition.SharePartitionKey;
import io.castellan.server.kafka.share.partition.SharePartitionStateUpdate;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The share coordinator state of one {@code __share_group_state} partition. Owned by its lane.
 *
 * <p>Two epochs fence stale writers: the leader epoch, which rises when a new partition leader
 * reads the state, and the state epoch, which rises when an admin resets the offsets.
 */
public final class ShareCoordinatorShard implements CoordinatorShard {
  private final int updatesPerSnapshot;
  private final Account account;
  private final LoadGuard loadGuard;
  private final Map<SharePartitionKey, ShareStateWriteQueue> entries = new HashMap<>();

  /**
   * Creates a share coordinator shard with no share partitions.
   *
   * @param updatesPerSnapshot {@code share.coordinator.snapshot.update.records.per.snapshot}
   */
  public ShareCoordinatorShard(int updatesPerSnapshot, Scope scope, LoadGuard loadGuard) {
    this.updatesPerSnapshot = updatesPerSnapshot;
    this.account = scope.open(StateKind.GROUPS);
    this.loadGuard = loadGuard;
  }

  /** Creates a shard without a limit on its memory. */
  public ShareCoordinatorShard(int updatesPerSnapshot) {
    this(updatesPerSnapshot, StateBudget.unlimited(), LoadGuard.NONE);
  }

  // ---- request handling ----

  private ShareStateWriteQueue entry(SharePartitionKey key) {
    return entries.computeIfAbsent(
        key, absent -> new ShareStateWriteQueue(key, account, this::remove));
  }

  private void remove(@Nullable ShareStateWriteQueue entry) {
    if (entry != null && entries.remove(entry.key, entry)) {
      entry.release();
    }
  }

  /**
   * Initializes or resets a share partition. Repeating a request with the same state epoch changes
   * nothing, even if the group has made progress since.
   *
   * @param startOffset the start offset; -1 to use the group's auto offset reset config
   * @param callback receives {@code NONE} once the state is written, {@code FENCED_STATE_EPOCH},
   *     {@code POLICY_VIOLATION} if the heap has no room, or the write error
   */
  public void initialize(
      SharePartitionKey key,
      int stateEpoch,
      long startOffset,
      Consumer<ErrorCode> callback,
      long nowMs,
      CoordinatorResult out) {
    initialize(key, stateEpoch, startOffset, false, callback, nowMs, out);
  }

  /**
   * Initializes or resets a share partition.
   *
   * @param resetsSameEpoch whether the request also replaces state that has its own epoch
   */
  public void initialize(
      SharePartitionKey key,
      int stateEpoch,
      long startOffset,
      boolean resetsSameEpoch,
      Consumer<ErrorCode> callback,
      long nowMs,
      CoordinatorResult out) {
    if (!entries.containsKey(key) && !account.admitsGrowth(ShareStateWriteQueue.emptyBytes(key))) {
      out.respond(callback, ErrorCode.POLICY_VIOLATION);
      return;
    }
    ShareStateWriteQueue entry = entry(key);
    entry.submit(
        (now, next) -> {
          ShareCoordinatorStateEntry before = entry.state;
          if (before != null && before.stateEpoch() > stateEpoch) {
            next.respond(callback, ErrorCode.FENCED_STATE_EPOCH);
          } else if (before != null && before.stateEpoch() == stateEpoch && !resetsSameEpoch) {
            next.respond(callback, ErrorCode.NONE);
          } else {
            entry.snapshot(
                new ShareStateRecord.Snapshot(
                    before == null ? 0 : before.snapshotEpoch() + 1,
                    stateEpoch,
                    before == null ? 0 : before.leaderEpoch(),
                    startOffset,
                    startOffset < 0 ? -1 : 0,
                    now,
                    now,
                    List.of()),
                callback,
                next);
          }
        },
        callback,
        nowMs,
        out);
  }

  /**
   * Reads a share partition's state for its leader, and fences earlier leaders.
   *
   * @param leaderEpoch the caller's leader epoch; -1 to read without fencing
   * @param callback receives {@code NONE} and the state, {@code INVALID_REQUEST} if the share
   *     partition is not initialized, or {@code FENCED_LEADER_EPOCH}
   */
  public void read(
      SharePartitionKey key,
      int leaderEpoch,
      BiConsumer<ErrorCode, @Nullable PersistedSharePartitionState> callback,
      long nowMs,
      CoordinatorResult out) {
    ShareStateWriteQueue entry = entries.get(key);
    Consumer<ErrorCode> onError = error -> callback.accept(error, null);
    if (entry == null) {
      out.respond(onError, ErrorCode.INVALID_REQUEST);
      return;
    }
    entry.submit(
        (now, next) -> {
          ShareCoordinatorStateEntry before = entry.state;
          if (before == null) {
            next.respond(onError, ErrorCode.INVALID_REQUEST);
          } else if (leaderEpoch >= 0 && before.leaderEpoch() > leaderEpoch) {
            next.respond(onError, ErrorCode.FENCED_LEADER_EPOCH);
          } else if (leaderEpoch < 0 || before.leaderEpoch() == leaderEpoch) {
            PersistedSharePartitionState state = before.toPersistedState();
            next.respond(error -> callback.accept(error, state), ErrorCode.NONE);
          } else {
            PersistedSharePartitionState state = before.toPersistedState();
            entry.update(
                before,
                new ShareStateRecord.Update(
                    before.snapshotEpoch(),
                    leaderEpoch,
                    before.startOffset(),
                    before.deliveryCompleteCount(),
                    List.of()),
                updatesPerSnapshot,
                error -> callback.accept(error, error == ErrorCode.NONE ? state : null),
                now,
                next);
          }
        },
        onError,
        nowMs,
        out);
  }

  /**
   * Writes record state changes from the partition leader.
   *
   * @param callback receives {@code NONE} once they are written, {@code INVALID_REQUEST} if the
   *     share partition is not initialized, or {@code FENCED_LEADER_EPOCH} or {@code
   *     FENCED_STATE_EPOCH} for a stale epoch
   */
  public void write(
      SharePartitionStateUpdate update,
      Consumer<ErrorCode> callback,
      long nowMs,
      CoordinatorResult out) {
    ShareStateWriteQueue entry = entries.get(update.key());
    if (entry == null) {
      out.respond(callback, ErrorCode.INVALID_REQUEST);
      return;
    }
    entry.submit(
        (now, next) -> {
          ShareCoordinatorStateEntry before = entry.state;
          if (before == null) {
            next.respond(callback, ErrorCode.INVALID_REQUEST);
          } else if (before.leaderEpoch() > update.leaderEpoch()) {
            next.respond(callback, ErrorCode.FENCED_LEADER_EPOCH);
          } else if (before.stateEpoch() > update.stateEpoch()) {
            next.respond(callback, ErrorCode.FENCED_STATE_EPOCH);
          } else {
            // A delayed write must not move the start offset backwards.
            boolean isStale = update.startOffset() < before.startOffset();
            entry.update(
                before,
                new ShareStateRecord.Update(
                    before.snapshotEpoch(),
                    before.leaderEpoch(),
                    isStale ? before.startOffset() : update.startOffset(),
                    isStale ? before.deliveryCompleteCount() : update.deliveryCompleteCount(),
                    update.batches().stream()
                        .map(batch ->
                            new ShareStateRecord.StateBatch(
                                batch.firstOffset(),
                                batch.lastOffset(),
                                batch.state().code(),
                                batch.deliveryCount()))
                        .toList()),
                updatesPerSnapshot,
                callback,
                now,
                next);
          }
        },
        callback,
        nowMs,
        out);
  }

  /** Deletes a share partition's state. Succeeds if there is none. */
  public void delete(
      SharePartitionKey key, Consumer<ErrorCode> callback, long nowMs, CoordinatorResult out) {
    ShareStateWriteQueue entry = entries.get(key);
    if (entry == null) {
      out.respond(callback, ErrorCode.NONE);
      return;
    }
    entry.submit(
        (now, next) -> {
          if (entry.state == null) {
            next.respond(callback, ErrorCode.NONE);
          } else {
            entry.delete(callback, next);
          }
        },
        callback,
        nowMs,
        out);
  }

  /**
   * Returns a share partition's epochs, start offset and count of completed deliveries, without the
   * per-record states.
   */
  public SharePartitionStateSummary summary(SharePartitionKey key) {
    ShareStateWriteQueue entry = entries.get(key);
    ShareCoordinatorStateEntry state = entry == null ? null : entry.state;
    return state == null
        ? SharePartitionStateSummary.NONE
        : new SharePartitionStateSummary(
            state.stateEpoch(),
            state.leaderEpoch(),
            state.startOffset(),
            state.deliveryCompleteCount());
  }

  /**
   * Writes a new snapshot of every share partition, which makes all earlier records redundant.
   *
   * @param callback receives {@code NONE} once all snapshots are written, or the first error
   */
  public void snapshotAll(Consumer<ErrorCode> callback, long nowMs, CoordinatorResult out) {

    ResultAggregator aggregator = new ResultAggregator(entries.size() + 1, callback);
    for (ShareStateWriteQueue entry : entries.values()) {
      entry.submit(
          (now, next) -> {
            ShareCoordinatorStateEntry before = entry.state;
            if (before == null) {
              next.respond(aggregator, ErrorCode.NONE);
            } else {
              entry.snapshot(before.snapshot(before.snapshotEpoch() + 1, now), aggregator, next);
            }
          },
          aggregator,
          nowMs,
          out);
    }
    out.respond(aggregator, ErrorCode.NONE);
  }

  /**
   * Collects the error codes of several operations. When all have completed, it reports the first
   * error, or NONE.
   */
  private static final class ResultAggregator implements Consumer<ErrorCode> {
    private final Consumer<ErrorCode> callback;
    private int remaining;
    private ErrorCode firstError = ErrorCode.NONE;

    ResultAggregator(int count, Consumer<ErrorCode> callback) {
      this.remaining = count;
      this.callback = callback;
    }

    @Override
    public void accept(ErrorCode error) {
      firstError = firstError == ErrorCode.NONE ? error : firstError;
      if (--remaining == 0) {
        callback.accept(firstError);
      }
    }
  }

  // ---- loading state from the log ----

  @Override
  public void replay(ByteBuffer key, @Nullable ByteBuffer value, long timestampMs) {
    loadGuard.onRecord(key.remaining() + (value == null ? 0 : value.remaining()));
    ShareGroupStateRecordSerde.Key recordKey = ShareGroupStateRecordSerde.readKey(key);
    if (value == null) {
      remove(entries.get(recordKey.shareKey()));
    } else if (recordKey.isSnapshot()) {
      ShareCoordinatorStateEntry state =
          new ShareCoordinatorStateEntry(
              ShareGroupStateRecordSerde.read(ShareStateRecord.Snapshot.class, value));
      ShareStateWriteQueue entry = entry(recordKey.shareKey());
      entry.state = state;
      entry.count();
    } else {
      ShareStateWriteQueue entry = entries.get(recordKey.shareKey());
      ShareStateRecord.Update update =
          ShareGroupStateRecordSerde.read(ShareStateRecord.Update.class, value);
      if (entry != null && entry.state != null) {
        // Apply the update only if a snapshot preceded it. An update whose snapshot was pruned from
        // the log is obsolete.
        entry.state.apply(update);
        entry.count();
      }
    }
  }

  /**
   * Returns true, so that the coordinator does not become active until the records that it loaded
   * are replicated to the whole ISR. Otherwise a partition leader could act on state that is lost
   * in a coordinator failover, and redeliver completed records.
   */
  @Override
  public boolean waitsForReplicas() {
    return true;
  }

  @Override
  public boolean reloadsOnClockJump() {
    return false;
  }

  @Override
  public void onLoaded(int leaderEpoch, OpenTxnKeys pending, long nowMs, CoordinatorResult out) {}

  /**
   * Does nothing when a transaction commits. Share coordinators never write to {@code
   * __share_group_state} transactionally. If a client does, its records are applied as soon as they
   * are replayed, without waiting for the commit.
   */
  @Override
  public void onTransactionCommitted(long nowMs) {}

  @Override
  public void onUnloaded(long nowMs, CoordinatorResult out) {
    entries.values().forEach(entry -> entry.close(out));
    entries.clear();
    account.close();
  }

  // ---- timers ----

  @Override
  public long wakeAtMs() {
    return Long.MAX_VALUE;
  }

  @Override
  public void onTime(long nowMs, CoordinatorResult out) {}
}
