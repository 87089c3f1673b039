package io.castellan.server.kafka.share.state;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.shard.CoordinatorRecord;
import io.castellan.server.kafka.shard.Effects;
import io.castellan.server.kafka.shard.PendingRecords;
import io.castellan.server.kafka.share.ShareKey;
import io.castellan.server.kafka.share.ShareMutation;
import io.castellan.server.kafka.share.StoredState;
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
public final class StateWorld {
  private static final int UPDATES_PER_SNAPSHOT = 5;

  private final Random random;
  private final Set<ShareKey> keys;
  private final ShareMutation mutation;

  /** Disables fault injection. */
  public boolean calm;

  private long nowMs;
  private long logStart;
  private final List<CoordinatorRecord> log = new ArrayList<>();
  private final ArrayDeque<Effects.Append> appends = new ArrayDeque<>();

  /** The keys for which the log has a record whose append was reported as failed. */
  private final Set<ShareKey> untold = new HashSet<>();

  private ShareStateShard shard = new ShareStateShard(UPDATES_PER_SNAPSHOT);

  /** A shard that only replays the log, for comparison. */
  private ShareStateShard reader = new ShareStateShard(UPDATES_PER_SNAPSHOT);

  private boolean hasNews;

  /**
   * Creates a simulator.
   *
   * @param keys all share partitions that will be used
   */
  public StateWorld(Random random, Set<ShareKey> keys, ShareMutation mutation) {
    this.random = random;
    this.keys = keys;
    this.mutation = mutation;
  }

  /** An action on the share coordinator. */
  public interface Request {
    /** Runs the action. */
    void run(ShareStateShard shard, long nowMs, Effects out);
  }

  /** Runs an action on the coordinator and applies its effects. */
  public void ask(Request request) {
    Effects out = new Effects();
    request.run(shard, nowMs, out);
    carryOut(out);
  }

  private void carryOut(Effects out) {
    out.answers().forEach(Runnable::run);
    appends.addAll(out.appends());
  }

  /** Runs one random event: an append, a log pruning or a failover. */
  public void step(long timeMs) {
    nowMs = timeMs;
    int what = random.nextInt(100);
    if (what < 90 || calm) {
      commitAppend();
    } else if (what < 96) {
      deleteStart();
    } else {
      takeOver();
    }
    assertReplayGivesTheSame();
  }

  /** Returns whether no append is in flight. */
  public boolean isQuiet() {
    return appends.isEmpty();
  }

  private void commitAppend() {
    Effects.Append append = appends.poll();
    if (append == null) {
      return;
    }
    ErrorCode outcome = ErrorCode.NONE;
    if (!calm && random.nextInt(10) == 0) {
      outcome = random.nextBoolean() ? ErrorCode.REQUEST_TIMED_OUT : ErrorCode.NOT_ENOUGH_REPLICAS;
    }
    if (outcome != ErrorCode.NOT_ENOUGH_REPLICAS) {
      write(append);
      for (CoordinatorRecord record : append.records()) {
        if (outcome == ErrorCode.NONE) {
          untold.remove(keyOf(record));
        } else {
          untold.add(keyOf(record));
        }
      }
    }
    Effects next = new Effects();
    append.whenCommitted().onCommitted(outcome, nowMs, next);
    carryOut(next);
  }

  private void write(Effects.Append append) {
    log.addAll(append.records());
    append.records().forEach(record -> replay(record, reader));
    hasNews = true;
  }

  private void replay(CoordinatorRecord record, ShareStateShard into) {
    byte[] value = record.value();
    into.replay(
        ByteBuffer.wrap(record.key()), value == null ? null : ByteBuffer.wrap(value), nowMs);
  }

  private static boolean isSnapshot(CoordinatorRecord record) {
    return Objects.requireNonNull(ShareStateRecords.readKey(ByteBuffer.wrap(record.key())))
        .isSnapshot();
  }

  private static ShareKey keyOf(CoordinatorRecord record) {
    return Objects.requireNonNull(ShareStateRecords.readKey(ByteBuffer.wrap(record.key()))).of();
  }

  private void deleteStart() {
    long until = logStart + log.size();
    ask(
        (loaded, now, out) ->
            loaded.snapshotAll(
                error -> {
                  if (error == ErrorCode.NONE && until > logStart) {
                    log.subList(0, (int) (until - logStart)).clear();
                    logStart = until;
                    reader = replayed();
                    hasNews = true;
                  }
                },
                now,
                out));
  }

  /** Fails over to a new coordinator. A random prefix of the in-flight appends reaches the log. */
  private void takeOver() {
    int arrived = appends.isEmpty() ? 0 : random.nextInt(appends.size() + 1);
    Effects farewell = new Effects();
    shard.onUnloaded(nowMs, farewell);
    farewell.answers().forEach(Runnable::run);
    List<Effects.Append> all = new ArrayList<>(appends);
    appends.clear();
    for (Effects.Append append : all) {
      if (arrived-- > 0) {
        write(append);
      }
      Effects next = new Effects();
      append.whenCommitted().onCommitted(ErrorCode.NOT_LEADER_OR_FOLLOWER, nowMs, next);
      carryOut(next);
    }
    if (!appends.isEmpty()) {
      throw new AssertionError("Unloaded coordinator kept appending: " + appends);
    }
    untold.clear();
    shard = replayed();
    hasNews = true;
    Effects out = new Effects();
    shard.onLoaded(1, PendingRecords.NONE, nowMs, out);
    carryOut(out);
  }

  private ShareStateShard replayed() {
    ShareStateShard fresh = new ShareStateShard(UPDATES_PER_SNAPSHOT);
    for (CoordinatorRecord record : log) {
      if (mutation != ShareMutation.PASSES_OVER_UPDATES || isSnapshot(record)) {
        replay(record, fresh);
      }
    }
    return fresh;
  }

  private void assertReplayGivesTheSame() {
    if (!appends.isEmpty() || !hasNews || mutation != ShareMutation.NONE) {
      return;
    }
    hasNews = false;
    for (ShareKey key : keys) {
      if (!untold.contains(key)) {
        String lived = stateOf(shard, key);
        String replayed = stateOf(reader, key);
        if (!lived.equals(replayed)) {
          throw new AssertionError(
              key + " differs after replay: in memory " + lived + ", replayed " + replayed);
        }
      }
    }
  }

  private static String stateOf(ShareStateShard shard, ShareKey key) {
    StringBuilder text = new StringBuilder(shard.summary(key).toString());
    Effects out = new Effects();
    shard.read(key, -1, (error, state) -> text.append(error).append(state), 0, out);
    out.answers().forEach(Runnable::run);
    return text.toString();
  }

  /** Returns the coordinator's state for a key, or null. */
  public @Nullable StoredState stored(ShareKey key) {
    StoredState[] found = new StoredState[1];
    Effects out = new Effects();
    shard.read(key, -1, (error, state) -> found[0] = state, nowMs, out);
    out.answers().forEach(Runnable::run);
    return found[0];
  }
}
