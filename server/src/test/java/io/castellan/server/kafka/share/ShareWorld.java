package io.castellan.server.kafka.share;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.share.state.StateWorld;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Simulates one share partition and checks its invariants. The leader may change at any time, and
 * state writes to the share coordinator are lost, delayed or reported as failed after succeeding.
 */
final class ShareWorld {
  static final int LIMIT = 3;
  private static final int LOCK_MS = 100;
  private static final int MAX_LOCKS = 40;
  private final ShareSettings settings;

  /** The records being written to the dead-letter topic. */
  private final List<GivenUp> dying = new ArrayList<>();

  final Random random;
  private final ShareMutation mutation;
  final SharedLog log;
  final StateWorld coordinator;

  /** Disables fault injection, so that everything in flight succeeds. */
  boolean calm;

  long nowMs = 1_000;
  private final ShareKey key = new ShareKey("g", new Uuid(1, 2), 0);
  private final List<Sent> sent = new ArrayList<>();
  private int leaderEpoch;
  private @Nullable SharePartition leader;
  private boolean loading;

  /** The holder of each acquired record, as seen by the members. */
  private final Map<Long, Holder> holders = new HashMap<>();

  /** The offsets that a member has successfully accepted or rejected. */
  private final Set<Long> done = new HashSet<>();

  /** The delivery count of each offset. */
  final Map<Long, Integer> deliveries = new HashMap<>();

  private record Holder(String memberId, long untilMs) {}

  private record Sent(StateWrite write, SharePartition by, boolean isEcho) {}

  ShareWorld(long seed, ShareMutation mutation) {
    this.mutation = mutation;
    this.random = new Random(seed);
    this.settings =
        new ShareSettings(
            LOCK_MS,
            MAX_LOCKS,
            LIMIT,
            true,
            false,
            seed % 2 == 1,
            new ShareSettings.Reset.Earliest());
    this.log = new SharedLog(random);
    this.coordinator = new StateWorld(random, Set.of(key), mutation);
  }

  /** Returns the leader's share partition; null while its state is being read. */
  @Nullable SharePartition leader() {
    return leader;
  }

  /** Initializes the share partition, as the group coordinator does repeatedly. */
  private void begin() {
    coordinator.ask(
        (shard, now, out) ->
            shard.initialize(key, 1, StoredState.NO_OFFSET, error -> {}, now, out));
  }

  private void load() {
    loading = true;
    int epoch = leaderEpoch;
    coordinator.ask(
        (shard, now, out) ->
            shard.read(
                key,
                epoch,
                (error, state) -> {
                  if (epoch == leaderEpoch) {
                    loading = false;
                    if (state != null) {
                      lead(epoch, state);
                    }
                  }
                },
                now,
                out));
  }

  private void lead(int epoch, StoredState state) {
    boolean begins = state.startOffset() < 0;
    SharePartition[] self = new SharePartition[1];
    SharePartition fresh =
        new SharePartition(
            key,
            () -> settings,
            epoch,
            begins ? state.from(0) : state,
            write -> sent.add(new Sent(write, self[0], false)));
    self[0] = fresh;
    leader = fresh;
    if (begins) {
      fresh.keepStart(nowMs);
    }
  }

  /** Moves leadership to another broker, which loses all acquisitions. */
  private void replaceLeader() {
    SharePartition before = leader;
    leader = null;
    loading = false;
    dying.clear();
    leaderEpoch++;
    holders.clear();
    if (before != null) {
      before.abandon(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    }
  }

  /** Runs one random event: an append, a state write, a clock advance or a leader change. */
  void step() {
    int what = random.nextInt(100);
    if (leader == null && !loading) {
      begin();
      load();
    } else if (what < 5 && !calm) {
      log.append();
    } else if (what < 50) {
      deliver();
    } else if (what < 97 || calm) {
      nowMs += random.nextInt(20);
      SharePartition current = leader;
      long early = mutation == ShareMutation.TAKES_BACK_TOO_EARLY ? LOCK_MS / 4 : 0;
      if (current != null && current.wakeAtMs() <= nowMs + early) {
        current.onTime(nowMs + early);
      }
    } else if (random.nextInt(3) == 0) {
      replaceLeader();
    }
    coordinator.step(nowMs);
    coordinator.calm = calm;
    keepDead();
  }

  private void keepDead() {
    SharePartition current = leader;
    if (current != null) {
      dying.addAll(current.takeGivenUp());
      if (!dying.isEmpty() && random.nextInt(5) == 0) {
        current.onKept(dying.remove(random.nextInt(dying.size())), nowMs);
      }
    }
  }

  /** Delivers or loses one in-flight state write. A delivered write may arrive again much later. */
  private void deliver() {
    if (sent.isEmpty()) {
      return;
    }
    Sent one = sent.remove(random.nextInt(sent.size()));
    int luck = calm ? 9 : random.nextInt(10);
    if (luck == 0 && !one.isEcho) {
      boolean lies = mutation == ShareMutation.TELLS_BEFORE_IT_STANDS;
      tell(one, lies ? ErrorCode.NONE : ErrorCode.REQUEST_TIMED_OUT);
      return;
    }
    if (luck == 1 && !one.isEcho) {
      sent.add(new Sent(one.write, one.by, true));
    }
    coordinator.ask(
        (shard, now, out) ->
            shard.write(
                one.write,
                error -> tell(one, luck == 2 ? ErrorCode.REQUEST_TIMED_OUT : error),
                now,
                out));
  }

  private void tell(Sent one, ErrorCode error) {
    if (!one.isEcho && one.by.equals(leader)) {
      one.by.onWritten(error, nowMs);
      if (one.by.isFenced()) {
        throw new AssertionError("Share partition was fenced without a leader change: " + error);
      }
    }
  }

  /**
   * Acquires records for a member and checks that none is held by another member or already
   * complete.
   */
  List<AcquiredRecords> fetch(String memberId) {
    SharePartition current = leader;
    if (current == null || !current.hasRoom()) {
      return List.of();
    }
    long offset = current.fetchOffset();
    AcquireWish wish =
        new AcquireWish(
            memberId, 1 + random.nextInt(15), 1 + random.nextInt(5), random.nextBoolean());
    List<AcquiredRecords> acquired = current.acquire(wish, offset, log.read(offset), nowMs);
    long count = 0;
    for (AcquiredRecords range : acquired) {
      count += range.count();
      check(range.deliveryCount() <= LIMIT, "Record exceeded the delivery limit", range);
      for (long at = range.firstOffset(); at <= range.lastOffset(); at++) {
        Holder before = holders.put(at, new Holder(memberId, nowMs + LOCK_MS));
        check(before == null || before.untilMs <= nowMs, "Record is still locked by a member", at);
        check(!done.contains(at), "Completed record was delivered again", at);
        check(log.records.contains(at), "Undeliverable offset was acquired", at);
        deliveries.merge(at, 1, Integer::sum);
      }
    }
    check(
        !wish.exact() || count <= wish.maxRecords(),
        "Acquired more records than the strict limit",
        count);
    return acquired;
  }

  /** Acknowledges a range of records with a single type. */
  void say(String memberId, long first, long last, byte type, Consumer<ErrorCode> answer) {
    SharePartition current = leader;
    if (current == null) {
      answer.accept(ErrorCode.NOT_LEADER_OR_FOLLOWER);
      return;
    }
    current.acknowledge(
        memberId,
        List.of(new Acknowledgement(first, last, List.of(type))),
        error -> {
          for (long at = first; at <= last && error == ErrorCode.NONE; at++) {
            if (type == Acknowledgement.RENEW) {
              holders.put(at, new Holder(memberId, nowMs + LOCK_MS));
            } else {
              holders.remove(at);
            }
            if (type == Acknowledgement.ACCEPT || type == Acknowledgement.REJECT) {
              done.add(at);
            }
          }
          answer.accept(error);
        },
        nowMs);
  }

  /** Releases the records of a member that leaves. */
  void leave(String memberId) {
    holders.values().removeIf(holder -> holder.memberId.equals(memberId));
    SharePartition current = leader;
    if (current != null) {
      current.release(memberId, nowMs);
    }
  }

  private static void check(boolean holds, String message, Object of) {
    if (!holds) {
      throw new AssertionError(message + ": " + of);
    }
  }

  /** Returns whether the whole log is consumed and all state is persisted. */
  boolean isOver() {
    SharePartition current = leader;
    return current != null && current.startOffset() == log.end && current.isIdle();
  }

  @Override
  public String toString() {
    return "now=" + nowMs + " end=" + log.end + " stored=" + coordinator.stored(key);
  }
}
