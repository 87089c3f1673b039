package io.castellan.server.amqp.shard;

import io.castellan.server.amqp.definition.ShardId;
import io.castellan.server.amqp.peer.Link;
import io.castellan.server.amqp.peer.PeerService;
import io.castellan.server.amqp.queue.Event;
import io.castellan.server.amqp.queue.Event.Status;
import io.castellan.server.amqp.queue.Op;
import io.castellan.server.amqp.shard.ShardApi.Request;
import io.castellan.server.amqp.shard.ShardApi.Response;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * A shard as if on a node of its own, with one session that repeats its operations to each leader.
 */
final class SimulatedShard implements Link {
  /** Gets an operation's status, and the message of a get. */
  interface Callback {
    void done(Status status, List<Event.Deliver> got);
  }

  private record Pending(Op op, Callback callback) {}

  final ShardId id;

  /** Whether its node stands still. */
  boolean paused;

  /** Whether its log commits nothing. */
  boolean stalled;

  private final ShardHost host;
  private final Clock clock;
  private final Deque<Runnable> reads = new ArrayDeque<>();
  private final SimulatedLog log = new SimulatedLog(reads::add);
  private final TreeMap<Long, Pending> pending = new TreeMap<>();
  private final Deque<Response> responses = new ArrayDeque<>();
  private Lane lane;
  private Shard shard;
  private long lastOp;
  private long lastSent;
  private int attempt;
  private int steps;
  private int owedWindow;
  private boolean attaching;
  private boolean attached;

  SimulatedShard(ShardId id, ShardHost host, Clock clock) {
    this.id = id;
    this.host = host;
    this.clock = clock;
    startNode();
  }

  private void startNode() {
    lane = new Lane("simulation", Integer.MAX_VALUE, clock, (failed, cause) -> {});
    shard =
        new Shard(
            id, log, lane, host, StateBudget.unlimited(), new ShardCleaner.Turn(), () -> true);
  }

  /** Elects this replica again, or one that has nothing but the log and its snapshot. */
  void failOver(Random random) {
    log.snapshots().verify();
    log.failOver(random);
    detach();
    if (random.nextBoolean()) {
      startNode();
    }
    lane.execute(shard::onClusterChanged);
  }

  /** Lets a release lead for a while that knows nothing of ended queues. */
  void leadAsOlderRelease(Random random) {
    log.failOver(random);
    Block.Writer writer = new Block.Writer(log.state().endOffset());
    writer.begin();
    log.append(log.state().leaderEpoch(), List.of(writer.seal()), committed -> {});
    log.commit(1);
    failOver(random);
  }

  boolean isServing() {
    return shard.isServing();
  }

  int epoch() {
    return log.state().leaderEpoch();
  }

  void onQueueChanged(long queue) {
    lane.execute(() -> shard.onQueueChanged(queue));
  }

  ShardReport report(long sinceMs) {
    List<ShardReport> reports = new ArrayList<>();
    shard.withLeader(leader -> reports.add(leader.report(sinceMs)));
    return reports.get(0);
  }

  void submit(Op op, Callback callback) {
    pending.put(++lastOp, new Pending(op, callback));
  }

  void step(int commits) {
    if (paused) {
      return;
    }
    while (!responses.isEmpty()) {
      onResponse(responses.remove());
    }
    transmit();
    log.commit(stalled ? 0 : commits);
    lane.execute(shard::tick);
    if (++steps % 50 == 0) {
      lane.execute(shard::snapshot);
    }
    while (lane.runOnce() > 0) {
      while (!reads.isEmpty()) {
        reads.remove().run();
      }
    }
  }

  private void transmit() {
    if (!attaching) {
      attaching = true;
      List<Op> claims = new ArrayList<>();
      for (Pending next : pending.values()) {
        if (next.op instanceof Op.Settle settle) {
          claims.add(new Op.Claim(settle.queue(), 0, List.of(settle.id())));
        }
      }
      transmit(true, claims, List.of());
    } else if (attached && !pending.isEmpty()) {
      transmit(
          false,
          List.of(new Op.Window(owedWindow)),
          pending.tailMap(lastSent, false).values().stream().map(Pending::op).toList());
      owedWindow = 0;
      lastSent = lastOp;
    }
  }

  private void transmit(boolean attaches, List<Op> unnumbered, List<Op> ops) {
    Request request =
        new Request(
            id,
            1,
            attempt,
            attaches,
            host.definitions().version(),
            unnumbered,
            lastOp - ops.size() + 1,
            ops,
            0);
    lane.execute(() -> shard.onRequest(this, request));
  }

  private void detach() {
    attempt++;
    attaching = false;
    attached = false;
    lastSent = 0;
  }

  private void onResponse(Response response) {
    if (response.attempt() != attempt) {
      return;
    } else if (response.confirmed() == Response.DETACHED) {
      detach();
      return;
    }
    attached = true;
    while (!pending.isEmpty() && pending.firstKey() <= response.confirmed()) {
      var done = pending.pollFirstEntry();
      Status status = Status.OK;
      List<Event.Deliver> got = new ArrayList<>();
      for (Event event : response.events()) {
        if (event instanceof Event.Reply reply && reply.op() == done.getKey()) {
          status = reply.status();
        } else if (event instanceof Event.Deliver deliver && deliver.to() == -done.getKey()) {
          got.add(deliver);
          owedWindow += deliver.size();
        }
      }
      done.getValue().callback.done(status, got);
    }
  }

  @Override
  public <Q> void send(PeerService<Q, ?> service, Q message) {
    responses.add((Response) message);
  }

  @Override
  public <Q, R> CompletableFuture<R> call(PeerService<Q, R> service, Q request) {
    throw new AssertionError("shards make no calls");
  }

  @Override
  public boolean isOpen() {
    return true;
  }
}
