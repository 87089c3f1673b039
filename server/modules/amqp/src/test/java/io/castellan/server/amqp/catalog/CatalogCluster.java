package io.castellan.server.amqp.catalog;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.amqp.definition.Change;
import io.castellan.server.amqp.definition.Definition.Member;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.peer.PeerLinks;
import io.castellan.server.amqp.wire.FormatLevel;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.ManualClock;
import io.castellan.server.logs.LogCluster;
import io.castellan.server.logs.LogCluster.Placement;
import io.castellan.server.logs.RecordLog;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Three catalogs on one thread. The test decides when bytes arrive, when records commit, and when
 * each node learns of a new leader.
 */
final class CatalogCluster implements AutoCloseable {
  static final int SLACK_BYTES = 2000;

  private record Wire(Node sender, EmbeddedChannel from, Node receiver, EmbeddedChannel to) {}

  final ManualClock clock = new ManualClock();
  final List<Node> nodes = new ArrayList<>();
  final TreeMap<Long, RecordLog.Entry> log = new TreeMap<>();
  private final Random random;
  private final long budgetBytes;
  private final List<Wire> wires = new ArrayList<>();
  private final TreeMap<Long, Consumer<Boolean>> uncommitted = new TreeMap<>();
  private Placement placement = placement(0, 0);
  private long runs;
  private long committedOffset;
  long startOffset;
  long endOffset;
  int largestFrame;
  long diskFree = Long.MAX_VALUE;

  CatalogCluster(Random random) {
    this(random, 480 << 20);
  }

  CatalogCluster(Random random, long budgetBytes) {
    this.budgetBytes = budgetBytes;
    this.random = random;
    for (int id = 0; id < 3; id++) {
      nodes.add(new Node(id, FormatLevel.CURRENT));
    }
    pass(2);
  }

  private static Placement placement(int leader, int epoch) {
    return new Placement(leader, epoch, List.of(0, 1, 2), List.of(0, 1, 2));
  }

  /** Begins an epoch, whose log has some of the uncommitted batches. */
  void elect(int leader) {
    for (long end : uncommitted.keySet()) {
      committedOffset = random.nextBoolean() ? end : committedOffset;
    }
    uncommitted.clear();
    endOffset = committedOffset;
    log.tailMap(endOffset).clear();
    placement = placement(leader, placement.leaderEpoch() + 1);
  }

  boolean commit() {
    var batch = uncommitted.pollFirstEntry();
    if (batch != null) {
      committedOffset = batch.getKey();
      batch.getValue().accept(true);
    }
    return batch != null;
  }

  void compact() {
    Set<ByteBuffer> later = new HashSet<>();
    log.headMap(committedOffset, false)
        .descendingMap()
        .values()
        .removeIf(entry -> !later.add(ByteBuffer.wrap(entry.key())));
  }

  long logBytes() {
    return log.values().stream().mapToLong(LiveRecords::size).sum();
  }

  /** Crashes a node, and starts it with a format level. */
  void restart(int id, int level) {
    nodes.get(id).stop();
    if (placement.leader() == id) {
      elect(id);
    }
    nodes.set(id, new Node(id, level));
  }

  void cutALink() {
    if (!wires.isEmpty()) {
      wires.get(random.nextInt(wires.size())).from.close();
    }
  }

  void cutLinksOf(int id) {
    wires.stream()
        .filter(wire -> wire.sender.equals(nodes.get(id)))
        .forEach(wire -> wire.from.close());
  }

  /** Makes a little progress in one place. */
  void step() {
    int choice = random.nextInt(8);
    if (choice == 0) {
      commit();
    } else if (choice < 4 || wires.isEmpty()) {
      nodes.get(random.nextInt(3)).run();
    } else {
      deliver(wires.get(random.nextInt(wires.size())));
    }
  }

  private boolean deliver(Wire wire) {
    if (wire.sender.paused
        || wire.receiver.paused
        || wire.receiver.receivedBytes >= wire.receiver.receiveLimit) {
      return false;
    }
    wire.from.runPendingTasks();
    if (!wire.from.isOpen() || !wire.to.isOpen()) {
      wire.from.releaseOutbound();
      wire.to.close();
      return wires.remove(wire);
    }
    ByteBuf frame = wire.from.readOutbound();
    if (frame != null) {
      largestFrame = Math.max(largestFrame, frame.readableBytes());
      wire.receiver.receivedBytes += frame.readableBytes();
      if (frame.getByte(Integer.BYTES) == 0) {
        frame.setLong(Integer.BYTES + 1, wire.sender.self.level()); // A ping states the level.
      }
      wire.to.writeInbound(frame);
    }
    return frame != null;
  }

  /** Runs until only time or news of a leader can change anything. */
  void settle() {
    for (boolean busy = true; busy; ) {
      busy = commit();
      for (Node node : nodes) {
        busy |= node.run();
      }
      for (Wire wire : List.copyOf(wires)) {
        busy |= deliver(wire);
      }
    }
  }

  void pass(int seconds) {
    for (int i = 0; i < 2 * seconds; i++) {
      nodes.forEach(Node::tick);
      settle();
      clock.advanceMs(500);
      settle();
    }
  }

  @Override
  public void close() {
    nodes.forEach(Node::stop);
    wires.forEach(wire -> wire.from.finishAndReleaseAll());
  }

  /** One run of a node, with its replica. */
  final class Node implements RecordLog {
    final Member self;
    final Definitions definitions = new Definitions();
    final Catalog catalog;
    private final Lane lane = new Lane("control", Integer.MAX_VALUE, clock, (failed, cause) -> {});
    final StateBudget.Scope budget = new StateBudget(budgetBytes).scope();
    private final PeerLinks peers;
    final MemberTracker members;
    private Consumer<Channel> acceptor = Channel::close;
    private Placement known = placement;
    boolean joined;
    boolean warm = true;
    boolean stalled;
    boolean paused;
    long receivedBytes;
    long receiveLimit = Long.MAX_VALUE;
    boolean lostExclusives;

    Node(int id, int level) {
      self = new Member(id, "node" + id, ++runs, level, 0);
      LogCluster broker =
          (LogCluster)
              Proxy.newProxyInstance(
                  getClass().getClassLoader(),
                  new Class<?>[] {LogCluster.class},
                  (proxy, method, arguments) -> answer(method.getName(), arguments));
      peers = new PeerLinks(broker);
      members = new MemberTracker(broker, peers, definitions, clock, () -> {});
      catalog =
          new Catalog(
              definitions,
              broker,
              peers,
              members,
              lane,
              budget,
              Long.MAX_VALUE,
              new SnapshotPolicy(SLACK_BYTES, 600, () -> diskFree));
      catalog.onExclusivesLost(owners -> lostExclusives |= owners.contains(self.name()));
      peers.start();
      join();
    }

    private void join() {
      var _ =
          catalog
              .submit(new Change.Join(self, List.of()))
              .whenComplete((changed, failure) -> {
                joined = failure == null;
                if (!joined) {
                  join();
                }
              });
    }

    @SuppressWarnings("unchecked")
    private Object answer(String method, Object[] arguments) {
      return switch (method) {
        case "brokerId" -> self.brokerId();
        case "liveBrokers" -> Set.of(0, 1, 2);
        case "partitions" -> List.of(known);
        case "log" -> this;
        case "acceptPeers" -> {
          acceptor = (Consumer<Channel>) arguments[0];
          yield this;
        }
        case "connectPeer" ->
            connect(nodes.get((int) arguments[0]), (Consumer<Channel>) arguments[1]);
        default -> throw new UnsupportedOperationException(method);
      };
    }

    private CompletableFuture<Channel> connect(Node peer, Consumer<Channel> initializer) {
      EmbeddedChannel near = new EmbeddedChannel();
      EmbeddedChannel far = new EmbeddedChannel();
      near.freezeTime();
      far.freezeTime();
      initializer.accept(near);
      peer.acceptor.accept(far);
      wires.add(new Wire(this, near, peer, far));
      wires.add(new Wire(peer, far, this, near));
      return completedFuture(near);
    }

    /** Learns who leads, and does what a node does every second. */
    void tick() {
      if (!paused) {
        known = placement;
        var _ = members.announce(self, true, warm, stalled, false, false);
        lane.execute(catalog::refresh);
      }
    }

    boolean run() {
      return !paused && lane.runOnce() > 0;
    }

    private void stop() {
      paused = false;
      peers.close();
      budget.close();
    }

    @Override
    public State state() {
      return new State(
          known.leader() == self.brokerId() ? known.leaderEpoch() : FOLLOWER,
          startOffset,
          committedOffset,
          endOffset);
    }

    @Override
    public void append(int leaderEpoch, List<RecordLog.Entry> entries, Consumer<Boolean> whenDone) {
      // A leader that has been replaced waits for its followers in vain.
      if (leaderEpoch == placement.leaderEpoch()) {
        for (RecordLog.Entry entry : entries) {
          assertEquals(endOffset, entry.offset());
          log.put(endOffset++, entry);
        }
        uncommitted.put(endOffset, whenDone);
      }
    }

    @Override
    public List<RecordLog.Entry> read(long offset, long end, int maxBytes) {
      return List.copyOf(log.subMap(offset, end).values());
    }

    @Override
    public Executor reader() {
      return Runnable::run;
    }

    @Override
    public void deleteBefore(long offset) {
      assertTrue(offset <= committedOffset);
      startOffset = Math.max(startOffset, offset);
      log.headMap(offset).clear();
    }
  }
}
