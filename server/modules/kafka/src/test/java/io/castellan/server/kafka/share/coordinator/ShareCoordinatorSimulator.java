package io.castellan.server.kafka.share.coordinator;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.coordinator.CoordinatorRecord;
import io.castellan.server.kafka.coordinator.CoordinatorResult;
import io.castellan.server.kafka.coordinator.OpenTxnKeys;
import io.castellan.server.kafka.share.partition.InjectedSharePartitionBug;
import io.castellan.server.kafka.share.partition.PersistedSharePartitionState;
import io.castellan.server.kafka.share.partition.SharePartitionKey;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Simulates a share coordinator and its periodically pruned log. A seed determines the injected
 * faults, including failovers between any two appends.
 */
public final class ShareCoordinatorSimulator {
  private static final int UPDATES_PER_SNAPSHOT = 5;

  private final Random random;
  private final Set<SharePartitionKey> keys;
  private final InjectedSharePartitionBug injectedBug;

  /** Disables fault injection. */
  public boolean faultsDisabled;

  private long nowMs;
  private long logStart;
  private final List<CoordinatorRecord> log = new ArrayList<>();
  private final ArrayDeque<CoordinatorResult.Append> appends = new ArrayDeque<>();

  /**
   * The share partitions for which an append was reported to the coordinator as failed, although
   * its record did reach the log.
   */
  private final Set<SharePartitionKey> divergentKeys = new HashSet<>();

  private ShareCoordinatorShard shard = new ShareCoordinatorShard(UPDATES_PER_SNAPSHOT);

  /**
   * A second coordinator shard that only replays the log, so that its state can be compared with
   * the active shard's.
   */
  private ShareCoordinatorShard replayOnlyShard = new ShareCoordinatorShard(UPDATES_PER_SNAPSHOT);

  private boolean logChanged;

  /**
   * Creates a share coordinator simulator.
   *
   * @param keys all share partitions that the simulation will use
   */
  public ShareCoordinatorSimulator(
      Random random, Set<SharePartitionKey> keys, InjectedSharePartitionBug injectedBug) {
    this.random = random;
    this.keys = keys;
    this.injectedBug = injectedBug;
  }

  /** A request or event that the simulator applies to the share coordinator. */
  public interface ShardAction {
    /** Applies this action, such as a request or a timer event, to the share coordinator shard. */
    void run(ShareCoordinatorShard shard, long nowMs, CoordinatorResult out);
  }

  /**
   * Runs an action on the share coordinator, then sends the resulting responses and queues the
   * resulting log appends.
   */
  public void submit(ShardAction action) {
    CoordinatorResult out = new CoordinatorResult();
    action.run(shard, nowMs, out);
    applyEffects(out);
  }

  private void applyEffects(CoordinatorResult out) {
    out.responses().forEach(Runnable::run);
    appends.addAll(out.appends());
  }

  /** Runs one random event: an append, a log pruning or a failover. */
  public void step(long timeMs) {
    nowMs = timeMs;
    int roll = random.nextInt(100);
    if (roll < 90 || faultsDisabled) {
      commitAppend();
    } else if (roll < 96) {
      pruneLog();
    } else {
      failOver();
    }
    assertReplayMatches();
  }

  /** Returns whether the simulated share coordinator has no log append in flight. */
  public boolean isIdle() {
    return appends.isEmpty();
  }

  private void commitAppend() {
    CoordinatorResult.Append append = appends.poll();
    if (append == null) {
      return;
    }
    ErrorCode outcome = ErrorCode.NONE;
    if (!faultsDisabled && random.nextInt(10) == 0) {
      outcome = random.nextBoolean() ? ErrorCode.REQUEST_TIMED_OUT : ErrorCode.NOT_ENOUGH_REPLICAS;
    }
    if (outcome != ErrorCode.NOT_ENOUGH_REPLICAS) {
      write(append);
      for (CoordinatorRecord record : append.records()) {
        if (outcome == ErrorCode.NONE) {
          divergentKeys.remove(keyOf(record));
        } else {
          divergentKeys.add(keyOf(record));
        }
      }
    }
    CoordinatorResult next = new CoordinatorResult();
    append.whenCommitted().onCommitted(outcome, nowMs, next);
    applyEffects(next);
  }

  private void write(CoordinatorResult.Append append) {
    log.addAll(append.records());
    append.records().forEach(record -> replay(record, replayOnlyShard));
    logChanged = true;
  }

  private void replay(CoordinatorRecord record, ShareCoordinatorShard into) {
    byte[] value = record.value();
    into.replay(
        ByteBuffer.wrap(record.key()), value == null ? null : ByteBuffer.wrap(value), nowMs);
  }

  private static boolean isSnapshot(CoordinatorRecord record) {
    return Objects.requireNonNull(ShareGroupStateRecordSerde.readKey(ByteBuffer.wrap(record.key())))
        .isSnapshot();
  }

  private static SharePartitionKey keyOf(CoordinatorRecord record) {
    return Objects.requireNonNull(ShareGroupStateRecordSerde.readKey(ByteBuffer.wrap(record.key())))
        .shareKey();
  }

  private void pruneLog() {
    long until = logStart + log.size();
    submit((loaded, now, out) ->
        loaded.snapshotAll(
            error -> {
              if (error == ErrorCode.NONE && until > logStart) {
                log.subList(0, (int) (until - logStart)).clear();
                logStart = until;
                replayOnlyShard = replayed();
                logChanged = true;
              }
            },
            now,
            out));
  }

  /**
   * Simulates a failover to a new coordinator. A random prefix of the in-flight appends reaches the
   * log, and the remaining appends are lost.
   */
  private void failOver() {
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
      CoordinatorResult next = new CoordinatorResult();
      append.whenCommitted().onCommitted(ErrorCode.NOT_LEADER_OR_FOLLOWER, nowMs, next);
      applyEffects(next);
    }
    if (!appends.isEmpty()) {
      throw new AssertionError("Unloaded coordinator kept appending: " + appends);
    }
    divergentKeys.clear();
    shard = replayed();
    logChanged = true;
    CoordinatorResult out = new CoordinatorResult();
    shard.onLoaded(1, OpenTxnKeys.NONE, nowMs, out);
    applyEffects(out);
  }

  private ShareCoordinatorShard replayed() {
    ShareCoordinatorShard fresh = new ShareCoordinatorShard(UPDATES_PER_SNAPSHOT);
    for (CoordinatorRecord record : log) {
      if (injectedBug != InjectedSharePartitionBug.SKIP_UPDATES_ON_LOAD || isSnapshot(record)) {
        replay(record, fresh);
      }
    }
    return fresh;
  }

  private void assertReplayMatches() {
    if (!appends.isEmpty() || !logChanged || injectedBug != InjectedSharePartitionBug.NONE) {
      return;
    }
    logChanged = false;
    for (SharePartitionKey key : keys) {
      if (!divergentKeys.contains(key)) {
        String inMemory = stateOf(shard, key);
        String replayed = stateOf(replayOnlyShard, key);
        if (!inMemory.equals(replayed)) {
          throw new AssertionError(
              key + " differs after replay: in memory " + inMemory + ", replayed " + replayed);
        }
      }
    }
  }

  private static String stateOf(ShareCoordinatorShard shard, SharePartitionKey key) {
    StringBuilder text = new StringBuilder(shard.summary(key).toString());
    CoordinatorResult out = new CoordinatorResult();
    shard.read(key, -1, (error, state) -> text.append(error).append(state), 0, out);
    out.responses().forEach(Runnable::run);
    return text.toString();
  }

  /** Returns the state that the share coordinator has stored for a share partition, or null. */
  public @Nullable PersistedSharePartitionState stored(SharePartitionKey key) {
    PersistedSharePartitionState[] found = new PersistedSharePartitionState[1];
    CoordinatorResult out = new CoordinatorResult();
    shard.read(key, -1, (error, state) -> found[0] = state, nowMs, out);
    out.responses().forEach(Runnable::run);
    return found[0];
  }
}
