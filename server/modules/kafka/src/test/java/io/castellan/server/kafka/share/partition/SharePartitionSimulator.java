package io.castellan.server.kafka.share.partition;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.share.coordinator.ShareCoordinatorSimulator;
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
final class SharePartitionSimulator {

  private static final int LOCK_MS = 100;
  private static final int MAX_LOCKS = 40;
  private final SharePartitionConfig config;

  /** The records being written to the dead-letter topic. */
  private final List<DeadLetterOffsetRange> pendingDeadLetters = new ArrayList<>();

  final Random random;
  private final InjectedSharePartitionBug injectedBug;
  final SimulatedSharePartitionLog log;
  final ShareCoordinatorSimulator coordinator;

  /** Disables fault injection, so that everything in flight succeeds. */
  boolean faultsDisabled;

  long nowMs = 1_000;
  private final SharePartitionKey key = new SharePartitionKey("g", new Uuid(1, 2), 0);
  private final List<InFlightWrite> inFlightWrites = new ArrayList<>();
  private int leaderEpoch;
  private @Nullable SharePartition leader;
  private boolean loading;

  /** Maps each acquired offset to the member that believes it holds the acquisition lock. */
  private final Map<Long, Holder> holders = new HashMap<>();

  /** The offsets that a member has successfully accepted or rejected. */
  private final Set<Long> completed = new HashSet<>();

  /** How many times the record at each offset has been delivered. */
  final Map<Long, Integer> deliveries = new HashMap<>();

  private record Holder(String memberId, long untilMs) {}

  private record InFlightWrite(
      SharePartitionStateUpdate write, SharePartition sender, boolean isDuplicate) {}

  SharePartitionSimulator(long seed, InjectedSharePartitionBug injectedBug) {
    this.injectedBug = injectedBug;
    this.random = new Random(seed);
    this.config =
        new SharePartitionConfig(
            LOCK_MS,
            MAX_LOCKS,
            2 + random.nextInt(6),
            true,
            false,
            seed % 2 == 1,
            new SharePartitionConfig.AutoOffsetReset.Earliest());
    this.log = new SimulatedSharePartitionLog(random);
    this.coordinator = new ShareCoordinatorSimulator(random, Set.of(key), injectedBug);
  }

  /**
   * Returns the share partition state held by the current leader, or null while the leader is
   * reading it from the share coordinator.
   */
  @Nullable SharePartition leader() {
    return leader;
  }

  /**
   * Initializes the share partition's state at the share coordinator. May be called more than once,
   * because a real group coordinator can repeat this request too.
   */
  private void initializeState() {
    coordinator.submit((shard, now, out) ->
        shard.initialize(key, 1, PersistedSharePartitionState.NO_OFFSET, error -> {}, now, out));
  }

  private void load() {
    loading = true;
    int epoch = leaderEpoch;
    coordinator.submit((shard, now, out) ->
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

  private void lead(int epoch, PersistedSharePartitionState state) {
    boolean needsStartOffset = state.startOffset() < 0;
    SharePartition[] self = new SharePartition[1];
    SharePartition fresh =
        new SharePartition(
            key,
            () -> config,
            epoch,
            needsStartOffset ? state.withStartOffset(0) : state,
            write -> inFlightWrites.add(new InFlightWrite(write, self[0], false)));
    self[0] = fresh;
    leader = fresh;
    if (needsStartOffset) {
      fresh.persistStartOffset(nowMs);
    }
  }

  /**
   * Moves leadership to another broker. The new leader does not know which records members had
   * acquired.
   */
  private void replaceLeader() {
    SharePartition before = leader;
    leader = null;
    loading = false;
    pendingDeadLetters.clear();
    leaderEpoch++;
    holders.clear();
    if (before != null) {
      before.close(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    }
  }

  /** Runs one random event: an append, a state write, a clock advance or a leader change. */
  void step() {
    int roll = random.nextInt(100);
    if (leader == null && !loading) {
      initializeState();
      load();
    } else if (roll < 5 && !faultsDisabled) {
      log.append();
    } else if (roll < 50) {
      deliverStateWrite();
    } else if (roll < 97 || faultsDisabled) {
      nowMs += random.nextInt(20);
      SharePartition current = leader;
      long clockLeadMs =
          injectedBug == InjectedSharePartitionBug.EXPIRE_LOCKS_EARLY ? LOCK_MS / 4 : 0;
      if (current != null && current.wakeAtMs() <= nowMs + clockLeadMs) {
        current.onTime(nowMs + clockLeadMs);
      }
    } else if (random.nextInt(3) == 0) {
      replaceLeader();
    }
    coordinator.step(nowMs);
    coordinator.faultsDisabled = faultsDisabled;
    writeDeadLetters();
  }

  private void writeDeadLetters() {
    SharePartition current = leader;
    if (current != null) {
      pendingDeadLetters.addAll(current.pollDeadLetters());
      if (!pendingDeadLetters.isEmpty() && random.nextInt(5) == 0) {
        current.onDeadLettersWritten(
            pendingDeadLetters.remove(random.nextInt(pendingDeadLetters.size())), nowMs);
      }
    }
  }

  /** Delivers or loses one in-flight state write. A delivered write may arrive again much later. */
  private void deliverStateWrite() {
    if (inFlightWrites.isEmpty()) {
      return;
    }
    InFlightWrite inFlight = inFlightWrites.remove(random.nextInt(inFlightWrites.size()));
    int roll = faultsDisabled ? 9 : random.nextInt(10);
    if (roll == 0 && !inFlight.isDuplicate) {
      boolean fakesSuccess = injectedBug == InjectedSharePartitionBug.ACKNOWLEDGE_LOST_WRITE;
      deliverResult(inFlight, fakesSuccess ? ErrorCode.NONE : ErrorCode.REQUEST_TIMED_OUT);
      return;
    }
    if (roll == 1 && !inFlight.isDuplicate) {
      inFlightWrites.add(new InFlightWrite(inFlight.write, inFlight.sender, true));
    }
    coordinator.submit((shard, now, out) ->
        shard.write(
            inFlight.write,
            error -> deliverResult(inFlight, roll == 2 ? ErrorCode.REQUEST_TIMED_OUT : error),
            now,
            out));
  }

  private void deliverResult(InFlightWrite inFlight, ErrorCode error) {
    if (!inFlight.isDuplicate && inFlight.sender.equals(leader)) {
      inFlight.sender.onWritten(error, nowMs);
      if (inFlight.sender.isFenced()) {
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
    if (current == null || !current.canAcquire()) {
      return List.of();
    }
    long offset = current.fetchOffset();
    ShareFetchAcquireParams request =
        new ShareFetchAcquireParams(
            memberId, 1 + random.nextInt(15), 1 + random.nextInt(5), random.nextBoolean());
    List<AcquiredRecords> acquired = current.acquire(request, offset, log.read(offset), nowMs);
    long count = 0;
    for (AcquiredRecords range : acquired) {
      count += range.count();
      check(
          range.deliveryCount() <= config.deliveryLimit(),
          "Record exceeded the delivery limit",
          range);
      for (long at = range.firstOffset(); at <= range.lastOffset(); at++) {
        Holder before = holders.put(at, new Holder(memberId, nowMs + LOCK_MS));
        check(before == null || before.untilMs <= nowMs, "Record is still locked by a member", at);
        check(!completed.contains(at), "Completed record was delivered again", at);
        check(log.records.contains(at), "Undeliverable offset was acquired", at);
        deliveries.merge(at, 1, Integer::sum);
      }
    }
    check(
        !request.strictRecordLimit() || count <= request.maxRecords(),
        "Acquired more records than the strict limit",
        count);
    boolean isLastDelivery =
        acquired.stream().anyMatch(range -> range.deliveryCount() == config.deliveryLimit());
    check(
        !isLastDelivery || config.deliveryLimit() == 2 || count == 1,
        "A last delivery was not alone",
        acquired);
    check(
        !log.records.contains(offset) || (count > 0 && acquired.get(0).firstOffset() == offset),
        "The first available record was skipped",
        offset);
    return acquired;
  }

  /** Acknowledges a range of records, using the same acknowledge type for all of them. */
  void acknowledge(
      String memberId, long first, long last, byte type, Consumer<ErrorCode> callback) {
    SharePartition current = leader;
    if (current == null) {
      callback.accept(ErrorCode.NOT_LEADER_OR_FOLLOWER);
      return;
    }
    current.acknowledge(
        memberId,
        List.of(new AcknowledgementBatch(first, last, List.of(type))),
        error -> {
          for (long offset = first; offset <= last && error == ErrorCode.NONE; offset++) {
            if (type == AcknowledgementBatch.RENEW) {
              holders.put(offset, new Holder(memberId, nowMs + LOCK_MS));
            } else {
              holders.remove(offset);
            }
            if (type == AcknowledgementBatch.ACCEPT || type == AcknowledgementBatch.REJECT) {
              completed.add(offset);
            }
          }
          callback.accept(error);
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

  private static void check(boolean condition, String message, Object context) {
    if (!condition) {
      throw new AssertionError(message + ": " + context);
    }
  }

  /** Returns whether the whole log is consumed and all state is persisted. */
  boolean isFullyConsumed() {
    SharePartition current = leader;
    return current != null && current.startOffset() == log.end && current.isIdle();
  }

  @Override
  public String toString() {
    return "now=" + nowMs + " end=" + log.end + " stored=" + coordinator.stored(key);
  }
}
