package io.castellan.server.amqp.shard;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.definition.ShardId;
import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.peer.Link;
import io.castellan.server.amqp.shard.ShardApi.Request;
import io.castellan.server.config.RetryBackoff;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.heap.StateKind;
import io.castellan.server.lane.Lane;
import io.castellan.server.logs.RecordLog;
import io.castellan.server.logs.ReplicaSnapshots;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's replica of a shard. It loads its snapshot, replays the log from there, and starts a
 * leader when it has the role.
 *
 * <p>Owned by its lane. Only {@link #read} runs on the log's reader threads, and it hands its
 * blocks back to the lane.
 */
final class Shard {
  private static final Logger log = LoggerFactory.getLogger(Shard.class);
  private static final int READ_BYTES = 1 << 20;
  private static final RetryBackoff BACKOFF = new RetryBackoff(50, 5_000);

  /** After this many ticks without a block, a replica lets go of its last file. */
  private static final int IDLE_TICKS = 40;

  /** By then, the other replicas have done the same. */
  private static final int ROLL_TICKS = 8;

  /** After this many ticks without a block, a short tail is worth a snapshot too. */
  private static final int QUIET_TICKS = 8;

  final ShardId id;
  final Lane lane;
  private final RecordLog records;
  private final ShardHost host;
  private final StateBudget.Scope budget;
  private final ShardCleaner.Turn turn;
  private final BooleanSupplier isLedElsewhere;
  private final @Nullable ShardSnapshotter snapshotter;

  /** Requests that arrived while this replica was about to lead. */
  private final List<Runnable> early = new ArrayList<>();

  private @Nullable ShardStore store;
  private @Nullable ShardLeader leader;
  private @Nullable LeaderClock clock;
  private int epoch = RecordLog.FOLLOWER;

  /** Counts the changes of role. A read that began before one may be of truncated blocks. */
  private int generation;

  private long tickOffset;
  private int idleTicks;
  private int rolledTicks;
  private boolean reading;
  private boolean stopped;
  private int failures;
  private long retryAtMs = Long.MIN_VALUE;
  private volatile boolean warm;
  private volatile long committedMs = Long.MIN_VALUE;

  /** Whether the store has caught up with the log once. Unlike warmth, it outlasts a failover. */
  private volatile boolean loaded;

  /** Whether no node has served the shard since this one started. */
  private volatile boolean restarted = true;

  Shard(
      ShardId id,
      RecordLog records,
      Lane lane,
      ShardHost host,
      StateBudget.Scope budget,
      ShardCleaner.Turn turn,
      BooleanSupplier isLedElsewhere) {
    this.turn = turn;
    this.id = id;
    this.records = records;
    this.lane = lane;
    this.host = host;
    this.budget = budget;
    this.isLedElsewhere = isLedElsewhere;
    ReplicaSnapshots file = records.snapshots();
    snapshotter =
        file == null
            ? null
            : new ShardSnapshotter(id, file, records.reader(), lane::executeOnLaneThread);
    lane.onDrained(() -> withLeader(ShardLeader::flush));
  }

  /** Returns whether the replica has little left to replay. Any thread may ask. */
  boolean isWarm() {
    return warm;
  }

  /**
   * Returns whether the replica has blocks that it has yet to load or, if it is elected, to serve
   * for the first time. Any thread may ask.
   */
  boolean isLoading(boolean elected) {
    RecordLog.State state = records.state();
    return state != null && state.endOffset() > 0 && (!loaded || (elected && restarted));
  }

  /**
   * Returns whether the replica leads, and neither its lane nor its log stalls. Any thread may ask.
   */
  boolean isServing() {
    return committedMs > lane.clock().monotonicMs() - Forwarding.STALL_MS;
  }

  /** Completes once the replica leads, or is not about to. */
  CompletableFuture<Void> whenSettled() {
    step();
    boolean waits = leader == null && epoch != RecordLog.FOLLOWER;
    return CompletableFuture.runAsync(() -> {}, waits ? early::add : Runnable::run);
  }

  void withLeader(Consumer<ShardLeader> action) {
    if (leader != null) {
      action.accept(leader);
    }
  }

  CompletableFuture<List<Message>> readBody(ShardApi.BodyRequest request) {
    return leader == null
        ? failedFuture(new IOException("this node does not lead " + id))
        : leader.readBody(request.queue(), request.id());
  }

  void onRequest(Link link, Request request) {
    if (leader == null) {
      step();
    }
    if (leader != null) {
      leader.onRequest(link, request);
    } else if (epoch != RecordLog.FOLLOWER && request.attaches()) {
      early.add(() -> onRequest(link, request));
    } else {
      ShardApi.detach(link, request.session(), request.attempt());
    }
  }

  void onQueueChanged(long queue) {
    withLeader(current -> current.refresh(queue));
  }

  void tick() {
    withLeader(current -> committedMs = current.committedMs());
    step();
    keepSnapshot();
    long offset = store == null ? 0 : store.endOffset();
    idleTicks = offset == tickOffset ? Math.min(idleTicks + 1, IDLE_TICKS) : 0;
    tickOffset = offset;
    rolledTicks =
        idleTicks == IDLE_TICKS || host.isDiskLow() ? Math.min(rolledTicks + 1, ROLL_TICKS) : 0;
    if (rolledTicks == 1 || host.isDiskLow()) {
      records.roll();
    }
    if (leader != null) {
      leader.tick(rolledTicks == ROLL_TICKS);
    } else if (store != null) {
      store.trim();
      store.account(0);
    }
  }

  private void keepSnapshot() {
    if (snapshotter != null && store != null && loaded && !stopped && !snapshotter.isBusy()) {
      snapshotter.trim(store);
      if (snapshotter.isDue(store, idleTicks >= QUIET_TICKS, host.diskFree())) {
        snapshot();
      }
    }
  }

  /** Takes a snapshot, unless the store is not fit for one right now. */
  void snapshot() {
    withLeader(ShardLeader::flush);
    RecordLog.State state = records.state();
    if (snapshotter == null || store == null || state == null) {
      return;
    }
    // Invariant: a snapshot has whole blocks only. What a flush releases may begin the next one.
    if (leader != null && leader.isSealed()) {
      snapshotter.save(store, state.startOffset(), leader::afterCommit);
    } else if (leader == null && store.isCommitted() && continues(store, state)) {
      snapshotter.save(store, state.startOffset(), Runnable::run);
    }
  }

  /** Does what the replica's role and offsets call for. */
  void step() {
    if (stopped) {
      return;
    }
    RecordLog.State state = records.state();
    int newEpoch = state == null ? RecordLog.FOLLOWER : state.leaderEpoch();
    if (restarted && isLedElsewhere.getAsBoolean()) {
      restarted = false;
    }
    // The store of a leader, or of a replica that was about to lead, includes uncommitted blocks.
    // Another leader may have replaced them, so they are undone even if this node leads again.
    if (newEpoch != epoch && epoch != RecordLog.FOLLOWER) {
      stepDown(false);
    }
    if (state == null || (leader == null && store != null && !continues(store, state))) {
      stepDown(true);
      warm = state == null;
    }
    if (state == null || leader != null || lane.clock().monotonicMs() < retryAtMs) {
      return;
    }
    epoch = newEpoch;
    Definitions definitions = host.definitions();
    if (store == null && reading) {
      return;
    } else if (store == null && snapshotter != null && state.endOffset() > 0) {
      reading = true;
      snapshotter.load(state.startOffset(), budget.open(StateKind.MESSAGES), this::onLoaded);
      return;
    } else if (store == null) {
      store = new ShardStore(state.startOffset(), budget.open(StateKind.MESSAGES));
    }
    ShardStore replaying = store;
    // Blocks that were read while they were uncommitted may have been replaced since. So the high
    // watermark is adopted only while the store has no such block and no read is in flight.
    if (replaying.isCommitted() && !reading) {
      replaying.commit(state.committedOffset());
    }
    long from = replaying.endOffset();
    // A follower replays only committed blocks. A new leader replays its whole log, because its
    // high watermark may lag behind what the previous leader has confirmed.
    long end = epoch == RecordLog.FOLLOWER ? state.committedOffset() : state.endOffset();
    if (reading) {
      return;
    } else if (from < end) {
      reading = true;
      int began = generation;
      records.reader().execute(() -> read(began, from, end));
      return;
    }
    warm = true;
    loaded = true;
    replaying.startAt(state.startOffset());
    if (epoch != RecordLog.FOLLOWER && definitions.version() != Definitions.UNKNOWN) {
      // Invariant: the shard's time falls behind only with a new epoch, which all nodes notice.
      if (clock == null || clock.epoch != epoch) {
        clock = new LeaderClock(lane.clock(), epoch, replaying.timeMs());
      }
      leader =
          new ShardLeader(id, records, clock, replaying, lane, host, restarted, turn, this::fail);
      restarted = false;
      if (from > 0) {
        leader.afterCommit(() -> failures = 0);
      }
      serveEarly();
    }
  }

  private void onLoaded(ShardStore restored) {
    reading = false;
    store = restored;
    RecordLog.State state = records.state();
    // The next step discards such a store, and must not load it again.
    if (state != null && !continues(restored, state)) {
      requireNonNull(snapshotter).distrust();
    }
    step();
  }

  /** Returns whether the log still has a store's last block, or begins right after it. */
  private boolean continues(ShardStore replayed, RecordLog.State state) {
    long end = replayed.endOffset();
    if (state.startOffset() < replayed.startOffset()) {
      return false; // The replica has fetched blocks again that the store takes for deleted.
    }
    // Invariant: no store outlives the truncation of its blocks, as after an unclean election. The
    // log may have grown back to the same length, so the leader epoch is compared too (KIP-101).
    return end == state.startOffset()
        || (end > state.startOffset()
            && end <= state.endOffset()
            && records.epochAt(end - 1) == replayed.lastEpoch());
  }

  private void read(int began, long from, long end) {
    try {
      List<RecordLog.Entry> blocks = records.read(from, end, READ_BYTES);
      lane.executeOnLaneThread(() -> replay(began, blocks, end, null));
    } catch (IOException e) {
      lane.execute(() -> replay(began, List.of(), end, e));
    }
  }

  private void replay(
      int began, List<RecordLog.Entry> blocks, long end, @Nullable Exception readFailure) {
    reading = false;
    ShardStore replaying = store;
    RecordLog.State state = records.state();
    // A follower's log may have been truncated and filled again between the step and its read.
    if (replaying != null && began == generation && state != null && continues(replaying, state)) {
      Exception failure = readFailure;
      try {
        blocks.forEach(block -> replaying.replay(block, records.epochAt(block.offset())));
        blocks.stream()
            .filter(block -> Block.isSalvaged(requireNonNull(block.value())))
            .findFirst()
            .ifPresent(block ->
                log.warn(
                    "Skipped the damaged part of a log. Messages in it are lost, and those whose acks were in it are delivered again partition={} offset={}",
                    id,
                    block.offset()));
      } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
        failure = e;
      }
      if (failure != null || blocks.isEmpty()) {
        fail(
            "its log cannot be replayed from offset " + replaying.endOffset() + ": " + failure,
            !blocks.isEmpty());
        return;
      }
      if (replaying.endOffset() >= end) {
        warm = true;
        loaded = true;
      }
    }
    step();
  }

  private void fail(String reason, boolean damaged) {
    // The first failures are normal when a leader changes.
    if (BACKOFF.delayMs(failures) >= BACKOFF.maxMs() / 4) {
      log.warn(
          "The AMQP queues of a partition are unavailable; will try again partition={} reason={}",
          id,
          reason);
    }
    long backoffMs = BACKOFF.delayMs(++failures);
    retryAtMs = lane.clock().monotonicMs() + backoffMs;
    lane.schedule(backoffMs + 1, this::step);
    // A start does not read the bodies that a snapshot covers, so a delivery or a copy finds their
    // damage. The snapshot would bring the lost messages back, and fail the next leader as well.
    if (damaged && snapshotter != null) {
      snapshotter.distrust();
    }
    stepDown(damaged);
  }

  /** Ends the backoff, because the role or the replicas may have changed. */
  void onClusterChanged() {
    retryAtMs = Long.MIN_VALUE;
    step();
  }

  /**
   * Keeps the committed part of the store unless told not to, so that only later blocks are read.
   */
  private void stepDown(boolean discardsStore) {
    withLeader(ShardLeader::stop);
    if (store != null && (discardsStore || !store.rollBack())) {
      store.close();
      store = null;
      loaded = false;
    }
    if (snapshotter != null) {
      snapshotter.onStepDown();
    }
    leader = null;
    generation++;
    warm = false;
    epoch = RecordLog.FOLLOWER;
    serveEarly();
  }

  private void serveEarly() {
    early.forEach(lane::execute);
    early.clear();
  }

  /** Completes once what has been applied is committed. */
  CompletableFuture<Void> drain() {
    CompletableFuture<Void> drained = new CompletableFuture<>();
    if (leader == null) {
      drained.complete(null);
    } else {
      leader.afterCommit(() -> drained.complete(null));
    }
    return drained;
  }

  /** Starts nothing more, and completes once a snapshot for the next start is written. */
  CompletableFuture<Void> stop() {
    stopped = true;
    if (snapshotter == null) {
      return CompletableFuture.completedFuture(null);
    }
    if (store != null
        && (snapshotter.hasFailed() || snapshotter.isDue(store, true, host.diskFree()))) {
      stepDown(false); // The other replicas may have stopped, so that nothing more commits.
      snapshot();
    }
    return snapshotter.whenIdle();
  }
}
