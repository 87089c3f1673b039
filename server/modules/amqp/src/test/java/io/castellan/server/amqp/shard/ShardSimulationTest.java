package io.castellan.server.amqp.shard;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.server.amqp.catalog.ShardHealth;
import io.castellan.server.amqp.definition.Change;
import io.castellan.server.amqp.definition.ChangeRules;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.definition.QueueDeletion;
import io.castellan.server.amqp.definition.QueueType;
import io.castellan.server.amqp.definition.ShardId;
import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.message.MessageMemory;
import io.castellan.server.amqp.message.Origin;
import io.castellan.server.amqp.peer.Link;
import io.castellan.server.amqp.peer.PeerService;
import io.castellan.server.amqp.queue.Event;
import io.castellan.server.amqp.queue.Op;
import io.castellan.server.amqp.queue.Outcome;
import io.castellan.server.amqp.queue.QueueStats;
import io.castellan.server.amqp.shard.ShardApi.Request;
import io.castellan.server.amqp.shard.ShardApi.Response;
import io.castellan.server.amqp.wire.RecordCodec;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/**
 * Runs a shard and its queues from a seed: sessions publish, consume and settle, while commits lag,
 * leaders change, links break, targets of dead letters refuse or stall, messages are damaged, a
 * definition goes missing, and the log is cleaned with and without a disk alarm. {@code
 * -Dcastellan.seed=N} runs one seed.
 */
class ShardSimulationTest {
  private static final ShardId SHARD = ShardId.replicated("log", 0);
  private static final int STEPS = 1500;
  private static final int MIB = 1 << 20;
  private static final FieldTable ONE_MESSAGE =
      FieldTable.EMPTY
          .with("x-max-length", FieldValue.of(1))
          .with("x-overflow", FieldValue.of("reject-publish"));

  /** A queue without consumers, whose messages only the cleaner moves. */
  private static final long PARKED = 5;

  @Test
  void everyConfirmedMessageIsAckedOrDeadLetteredAndNoneReturnsAfterItsAck() {
    Long only = Long.getLong("castellan.seed");
    int truncated = 0;
    int restored = 0;
    for (long seed = only == null ? 0 : only; seed <= (only == null ? 29 : only); seed++) {
      World world = new World(seed);
      try {
        world.run();
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("seed " + seed, e);
      }
      restored += world.log.snapshots().loads;
      truncated += world.log.state().startOffset() > 0 ? 1 : 0;
    }
    assertTrue(only != null || truncated > 0, "no run deleted a part of the log");
    assertTrue(only != null || restored > 0, "no replica started from a snapshot");
  }

  @Test
  void aNewLeaderWaitsForASlowSessionToClaimWhatItHolds() {
    World world = new World(0);
    Session slow = world.sessions.get(0);
    Session other = world.sessions.get(1);
    Message message =
        new Message("", "", List.of(), new byte[2], new byte[4], true, 0, Message.NO_TTL);
    slow.send(new Op.Publish(List.of(1L), message));
    IntStream.range(0, 20).forEach(round -> world.progress(slow, 100, 10));
    assertEquals(1, slow.held.size());

    world.log.failOver(world.random);
    world.lane.execute(world.shard::onClusterChanged);
    IntStream.range(0, 50).forEach(round -> world.progress(other, 100, 100));
    assertEquals(List.of(), other.held);

    slow.settle(Outcome.REQUEUE);
    IntStream.range(0, 20)
        .forEach(round -> world.sessions.forEach(session -> world.progress(session, 100, 1)));
    assertEquals(1, world.sessions.stream().mapToInt(session -> session.held.size()).sum());
  }

  @Test
  void aLeaderThatStepsDownKeepsWhatIsCommittedAndReadsNoneOfItAgain() {
    World world = new World(0);
    world.publish(20, 100, PARKED);
    long committed = world.log.state().committedOffset();
    world.sessions.get(0).send(new Op.Purge(PARKED));
    world.progress(world.sessions.get(0), 0, 1);
    assertEquals(0, world.stats(PARKED).ready());

    world.sessions.remove(0);
    world.log.diverge((int) committed);
    world.log.follow(world.random);
    world.pass(1000);
    world.log.failOver(world.random);
    world.pass(1000);
    assertEquals(20, world.stats(PARKED).ready());
    assertTrue(world.log.lowestRead >= committed);
  }

  @Test
  void aSnapshotOfBlocksThatAnElectionHasLostIsNotUsed() {
    World world = new World(0);
    world.publish(2, MIB, PARKED);
    long kept = world.log.state().endOffset();
    world.publish(3, MIB, PARKED);
    world.pass(5000);
    world.log.diverge((int) kept);
    world.restart();
    assertEquals(1, world.log.snapshots().loads);
    assertEquals(2, world.stats(PARKED).ready());
  }

  @Test
  void aLogThatIsNeverQuietHasABoundedTail() {
    World world = new World(0);
    for (int i = 0; i < 24; i++) {
      world.sessions.get(0).publish(MIB, List.of(PARKED));
      world.pass(150);
    }
    world.log.blocksRead = 0;
    world.restart();
    assertEquals(24, world.stats(PARKED).ready());
    assertTrue(world.log.blocksRead <= 16);
  }

  @Test
  void aReplicaForgetsCommittedBlocksThatAnElectionHasLost() {
    World world = new World(0);
    world.publish(2, 100, PARKED);
    long kept = world.log.state().endOffset();
    world.publish(3, 100, PARKED);
    world.log.diverge((int) kept);
    world.pass(1000);
    assertEquals(2, world.stats(PARKED).ready());
  }

  @Test
  void aMessageInManyQueuesCountsOnceAndAHeldOneDoesNotPinTheLog() {
    World world = new World(0);
    long[] fanout = LongStream.range(10, 310).toArray();
    Arrays.stream(fanout).forEach(id -> world.declare(id, QueueType.CLASSIC, FieldTable.EMPTY));
    world.publish(1, MIB, fanout);
    world.publish(1, 100, 1);
    world.publish(40, MIB, PARKED);
    world.apply(new Op.Purge(PARKED));
    assertTrue(world.log.bytes() < 3 * MIB);
    world.restart();
    Arrays.stream(fanout).forEach(id -> assertEquals(1, world.stats(id).ready()));
    assertEquals(1, world.stats(1).unacked());
  }

  @Test
  void duringAnAlarmALargeBacklogIsCopiedOnceIfTheDiskHasRoom() {
    World world = new World(0);
    world.declare(6, QueueType.CLASSIC, FieldTable.EMPTY);
    world.publish(8, MIB, 6);
    world.publish(4, MIB, PARKED);
    world.diskLow = true;
    world.diskFree = MIB;
    world.apply(new Op.Purge(PARKED));
    assertEquals(0, world.log.state().startOffset());

    world.diskFree = 20 * MIB;
    world.pass(5000);
    assertEquals(8, world.log.bytes() / MIB);
    long end = world.log.state().endOffset();
    world.pass(20_000);
    assertEquals(end, world.log.state().endOffset());
  }

  @Test
  void aMessageTooLargeToCopyPinsTheLogOnlyUntilItIsRemoved() {
    World world = new World(0);
    world.heapBytes = 48 * MIB;
    world.declare(6, QueueType.CLASSIC, FieldTable.EMPTY);
    world.declare(7, QueueType.CLASSIC, FieldTable.EMPTY);
    world.publish(1, 100, PARKED);
    world.publish(1, 6 * MIB, 6);
    world.publish(4, MIB, 7);
    world.diskLow = true;
    world.apply(new Op.Purge(7));
    world.restart();
    assertEquals(1, world.stats(6).ready());

    world.apply(new Op.Purge(6));
    assertTrue(world.log.bytes() < MIB);
    world.restart();
    assertEquals(1, world.stats(PARKED).ready());
  }

  @Test
  void anIdleLogShrinksToItsMessages() {
    World world = new World(0);
    world.publish(1, 100, 1);
    world.publish(30, 100_000, PARKED);
    world.apply(new Op.Purge(PARKED));
    world.pass(20_000);
    assertTrue(world.log.bytes() < 1000);
  }

  @Test
  void waitingDeadLettersStayDeadAndCountAgainstTheLimit() {
    World world = new World(0);
    world.declare(6, QueueType.QUORUM, World.AT_LEAST_ONCE.with("x-max-length", FieldValue.of(2)));
    world.refusing = true;
    world.publish(3, 100, 6);
    for (int i = 0; i < 3; i++) {
      world.apply(new Op.Get(6));
      world.sessions.get(0).settle(Outcome.DISCARD);
    }
    world.publish(3, MIB, PARKED);
    world.diskLow = true;
    world.apply(new Op.Purge(PARKED));
    assertTrue(world.log.bytes() < MIB, "the letters were not copied");
    world.restart();
    world.publish(1, 100, 6);
    assertEquals(0, world.stats(6).ready());
    assertEquals(1, world.sessions.get(0).rejected.size());

    world.refusing = false;
    world.pass(3000);
    assertEquals(3, world.dead.size());
    world.publish(1, 100, 6);
    assertEquals(1, world.stats(6).ready());
  }

  @Test
  void aStalledTargetHoldsUpNoOtherQueuesDeadLettersAndBoundsItsOwnQueue() {
    World world = new World(0);
    FieldTable overflowing = World.DEAD_LETTERS.with("x-max-length", FieldValue.of(0));
    world.declare(6, QueueType.CLASSIC, overflowing);
    world.declare(7, QueueType.CLASSIC, overflowing);
    world.stall(6);
    world.publish(10, MIB / 4, 6);
    world.publish(10, MIB / 4, 7);
    world.pass(3000);
    assertEquals(10, world.dead.size());
    assertEquals(4, world.stalled.size());

    world.pass(30_000);
    world.publish(1, 100, 6);
    assertEquals(1, world.sessions.get(0).rejected.size());
    world.stall(0);
    world.pass(3000);
    assertEquals(
        IntStream.rangeClosed(1, 10).boxed().toList(),
        world.dead.stream().skip(10).map(Copy::number).toList());
  }

  @Test
  void aQueueWhoseDefinitionComesBackReusesNoMessageId() {
    World world = new World(0);
    world.publish(3, 100, PARKED);
    world.definitions.remove(Queue.key("/", "q5"));
    world.onQueueChanged(PARKED);
    world.pass(100);
    world.declare(PARKED, QueueType.CLASSIC, FieldTable.EMPTY);
    world.publish(2, 100, PARKED);
    world.restart();
    assertEquals(5, world.stats(PARKED).ready());
  }

  @Test
  void messagesOfLostDefinitionsGoToTheirNameAndNeverToTheirId() {
    World world = new World(0);
    world.publish(3, 100, PARKED);
    world.definitions.remove(Queue.key("/", "q5"));
    world.declare("other", PARKED, QueueType.CLASSIC, FieldTable.EMPTY);
    world.publish(4, MIB, PARKED);
    assertEquals(4, world.stats(PARKED).ready());
    world.restart();
    assertEquals(4, world.stats(PARKED).ready());

    world.diskLow = true;
    ChangeRules.apply(world.definitions, new Change.DeleteQueue(PARKED));
    world.restart();
    assertTrue(world.log.bytes() < MIB);
    assertEquals(List.of(), QueueDeletion.all(world.definitions, SHARD));
    world.restart();
    world.declare("q5", 6, QueueType.CLASSIC, FieldTable.EMPTY);
    world.declare("other", 7, QueueType.CLASSIC, FieldTable.EMPTY);
    world.pass(2000);
    assertEquals(List.of(new Copy(6, 1), new Copy(6, 2), new Copy(6, 3)), List.copyOf(world.dead));
  }

  @Test
  void aRepeatReachesOnlyTheQueuesThatLackItAlsoAfterCleaning() {
    World world = new World(0);
    world.declare(6, QueueType.CLASSIC, ONE_MESSAGE);
    world.publish(1, 100, 6);
    world.apply(withId(1000, PARKED, 6));
    world.apply(new Op.Purge(6));
    world.publish(3, MIB, PARKED);
    world.apply(new Op.Purge(PARKED));
    assertTrue(world.log.bytes() < MIB);
    world.restart();
    world.apply(withId(1000, PARKED, 6, 6));
    world.apply(withId(1000, 6, PARKED, 6));
    assertEquals(0, world.stats(PARKED).ready());
    assertEquals(2, world.stats(6).ready());
    assertEquals(1, world.sessions.get(0).rejected.size());

    world.nowMs += 25 * 3_600_000;
    world.pass(2000);
    world.apply(withId(1000, PARKED));
    assertEquals(1, world.stats(PARKED).ready());
  }

  @Test
  void aWideFanOutIsRememberedOnceAllItsQueuesHaveAcceptedIt() {
    World world = new World(0);
    long[] all = LongStream.rangeClosed(10, 10 + PublishKeys.MAX_PER_PUBLISH).toArray();
    Arrays.stream(all)
        .forEach(
            id -> world.declare(id, QueueType.CLASSIC, id == 10 ? ONE_MESSAGE : FieldTable.EMPTY));
    world.publish(1, 100, 10);
    world.apply(withId(1000, all));
    world.apply(new Op.Purge(10));
    world.apply(withId(1000, all));
    world.apply(withId(1000, all));
    assertEquals(1, world.stats(10).ready());
    assertEquals(2, world.stats(11).ready());
  }

  private static Op withId(int number, long... queues) {
    Origin origin = new Origin("", new byte[0], number);
    return new Op.Publish(
        Arrays.stream(queues).boxed().toList(),
        new Message(
            "",
            "",
            List.of(),
            new byte[2],
            body(number, 8),
            true,
            0,
            Message.NO_TTL,
            false,
            false,
            origin));
  }

  /** Returns a body that begins with bytes which occur nowhere else in a log. */
  private static byte[] body(int number, int size) {
    return ByteBuffer.allocate(size).putInt(number).putInt(0x5eedb0d1).array();
  }

  /** One message in one queue. */
  private record Copy(long queue, int number) {}

  private static final class World implements ShardHost, Clock {
    static final FieldTable DEAD_LETTERS =
        FieldTable.EMPTY.with("x-dead-letter-exchange", FieldValue.of("dead"));
    static final FieldTable AT_LEAST_ONCE =
        DEAD_LETTERS
            .with("x-overflow", FieldValue.of("reject-publish"))
            .with("x-dead-letter-strategy", FieldValue.of("at-least-once"));

    final Random random;
    final Deque<Runnable> background = new ArrayDeque<>();
    final SimulatedLog log = new SimulatedLog(background::add);
    final Definitions definitions = new Definitions();
    Lane lane = newLane();
    Shard shard = newShard();
    final List<Session> sessions = new ArrayList<>();
    final Set<Copy> confirmed = new HashSet<>();
    final Set<Copy> seen = new HashSet<>();
    final Set<Copy> acked = new HashSet<>();
    final Set<Copy> dying = new HashSet<>();
    final Set<Copy> dead = new LinkedHashSet<>();
    final Set<Copy> diedEarlier = new HashSet<>();
    final Set<Integer> damaged = new HashSet<>();
    final List<Runnable> stalled = new ArrayList<>();
    final Map<Copy, Long> ids = new HashMap<>();
    final List<Op> repeatable = new ArrayList<>();
    long nowMs = 1000;
    int lastNumber;
    long stalledQueue;
    long stalledMs;
    boolean refusing;
    boolean diskLow;
    long diskFree = Long.MAX_VALUE;
    long heapBytes = 1024L * MIB;

    World(long seed) {
      random = new Random(seed);
      definitions.put(new Definition.Member(0, "node", 1));
      declare(1, QueueType.CLASSIC, DEAD_LETTERS);
      declare(
          2,
          QueueType.CLASSIC,
          DEAD_LETTERS
              .with("x-max-priority", FieldValue.of(3))
              .with("x-max-length", FieldValue.of(8)));
      declare(
          3,
          QueueType.QUORUM,
          AT_LEAST_ONCE
              .with("x-delivery-limit", FieldValue.of(2))
              .with("x-message-ttl", FieldValue.of(900)));
      declare(
          4,
          QueueType.QUORUM,
          DEAD_LETTERS
              .with("x-single-active-consumer", FieldValue.of(true))
              .with("x-delivery-limit", FieldValue.of(-1))
              .with("x-max-length", FieldValue.of(5))
              .with("x-overflow", FieldValue.of("reject-publish")));
      declare(PARKED, QueueType.CLASSIC, FieldTable.EMPTY);
      IntStream.range(0, 3).forEach(id -> sessions.add(new Session(this, id)));
    }

    private void declare(long id, QueueType type, FieldTable arguments) {
      declare("q" + id, id, type, arguments);
    }

    private void declare(String name, long id, QueueType type, FieldTable arguments) {
      definitions.put(new Queue("/", name, id, type, true, false, "", arguments, SHARD));
      onQueueChanged(id);
    }

    private void onQueueChanged(long id) {
      definitions.setVersion(Math.max(id, definitions.version() + 1));
      lane.execute(() -> shard.onQueueChanged(id));
    }

    private Lane newLane() {
      return new Lane(
          "simulation",
          Integer.MAX_VALUE,
          this,
          (failed, cause) -> {
            throw new AssertionError(cause);
          });
    }

    private Shard newShard() {
      return new Shard(
          SHARD, log, lane, this, StateBudget.unlimited(), new ShardCleaner.Turn(), () -> true);
    }

    /** Lets a replica take over that has nothing but the log and its snapshot. */
    void replaceLeader() {
      sessions.forEach(Session::breakLink);
      log.failOver(random);
      lane = newLane();
      shard = newShard();
    }

    void restart() {
      replaceLeader();
      pass(3000);
    }

    void pass(int ms) {
      for (int passed = 0; passed < ms; passed += 50) {
        nowMs += 50;
        sessions.forEach(session -> progress(session, 100, 0));
      }
    }

    void apply(Op op) {
      sessions.get(0).send(op);
      pass(2000);
    }

    void publish(int count, int size, long... queues) {
      for (int i = 0; i < count; i++) {
        sessions.get(0).publish(size, Arrays.stream(queues).boxed().toList());
      }
      pass(500);
    }

    QueueStats stats(long queue) {
      Map<Long, QueueStats> stats = new HashMap<>();
      shard.withLeader(leader -> stats.putAll(leader.stats()));
      return requireNonNull(stats.get(queue));
    }

    /** Stalls the target of one queue, or with 0 of none. */
    void stall(long queue) {
      stalledQueue = queue;
      stalled.forEach(Runnable::run);
      stalled.clear();
    }

    private void accident() {
      switch (random.nextInt(7)) {
        case 0 -> diskLow = !diskLow;
        case 1 -> refusing = !refusing;
        case 2 -> stall(random.nextInt(5));
        case 3 -> replaceLeader();
        case 4 -> {
          log.follow(random);
          lane.execute(shard::onClusterChanged);
          pass(100);
          log.failOver(random);
          lane.execute(shard::onClusterChanged);
        }
        case 5 -> {
          int number = lastNumber - random.nextInt(lastNumber + 1);
          damaged.add(number);
          log.damage(body(number, 8));
        }
        default -> {
          definitions.remove(Queue.key("/", "q5"));
          onQueueChanged(PARKED);
        }
      }
    }

    void run() {
      publish(10, 20_000, PARKED, 1);
      for (int i = 0; i < STEPS; i++) {
        Session session = sessions.get(random.nextInt(sessions.size()));
        if (i % 100 == 99) {
          log.snapshots().verify();
          lane.execute(shard::snapshot);
        }
        int choice = random.nextInt(300);
        if (choice == 0) {
          log.failOver(random);
          lane.execute(shard::onClusterChanged);
        } else if (choice == 1) {
          session.breakLink();
        } else if (choice < 5) {
          accident();
        } else if (choice < 70) {
          session.publish();
        } else if (choice < 150) {
          session.settle(
              choice < 120 ? Outcome.ACK : choice < 140 ? Outcome.REQUEUE : Outcome.DISCARD);
        } else if (choice < 160) {
          session.send(new Op.Get(1 + random.nextInt(4)));
        } else {
          progress(session, random.nextInt(3), random.nextInt(20));
        }
      }
      stall(0);
      refusing = false;
      diskLow = true;
      declare(PARKED, QueueType.CLASSIC, FieldTable.EMPTY);
      for (int round = 0; round < 400; round++) {
        for (Session session : sessions) {
          while (!session.held.isEmpty()) {
            session.settle(Outcome.ACK);
          }
          progress(session, 100, 10);
        }
      }
      // Invariant: during an alarm, the log holds little but messages.
      assertTrue(log.bytes() < 3 * MIB / 2, "the log is pinned");
      restart();
      for (int i = 0; i < 10; i++) {
        sessions.get(0).send(new Op.Get(PARKED));
      }
      pass(1000);
      while (!sessions.get(0).held.isEmpty()) {
        sessions.get(0).settle(Outcome.ACK);
      }
      pass(500);
      // Invariant: damage loses only the message that it hits.
      confirmed.removeIf(copy -> damaged.contains(copy.number));
      assertTrue(confirmed.size() > STEPS / 10, "too little was confirmed");
      assertEquals(
          Set.of(),
          confirmed.stream()
              .filter(copy -> !acked.contains(copy) && !dead.contains(copy))
              .collect(Collectors.toSet()),
          "lost");
      Map<Long, QueueStats> stats = new HashMap<>();
      shard.withLeader(leader -> stats.putAll(leader.stats()));
      assertEquals(5, stats.size());
      stats
          .values()
          .forEach(queue ->
              assertEquals(
                  List.of(0L, 0L, 0L, 0L, 0L, 0L),
                  List.of(
                      queue.ready(),
                      queue.unacked(),
                      queue.dead(),
                      queue.readyBytes(),
                      queue.unackedBytes(),
                      queue.deadBytes())));
    }

    private void progress(Session session, int commits, int elapsedMs) {
      nowMs += elapsedMs;
      // A block may deliver a message before it dies, and its responses follow its dead letters.
      diedEarlier.addAll(dying);
      dying.clear();
      session.exchange();
      log.commit(commits);
      for (int i = 0; i < commits && !background.isEmpty(); i++) {
        background.remove().run();
      }
      if (random.nextInt(10) == 0) {
        lane.execute(shard::tick);
      }
      while (lane.runOnce() > 0) {
        // Until the lane is idle.
      }
    }

    @Override
    public void forward(Forwarding deadLetter, Consumer<Forwarding.Result> whenDone) {
      Copy copy =
          new Copy(deadLetter.from().id(), ByteBuffer.wrap(deadLetter.message().body()).getInt());
      dying.add(copy);
      Runnable store =
          () -> {
            dead.add(copy);
            background.add(() -> whenDone.accept(Forwarding.Result.STORED));
          };
      stalledMs = stalled.isEmpty() ? nowMs : stalledMs;
      if (deadLetter.deferring().get()
          || (copy.queue == stalledQueue && nowMs - stalledMs >= Forwarding.STALL_MS)) {
        deadLetter.deferring().set(true);
        whenDone.accept(Forwarding.Result.DEFERRED);
      } else if (copy.queue == stalledQueue) {
        stalled.add(store);
      } else if (refusing && deadLetter.settings().deadLettersAtLeastOnce()) {
        whenDone.accept(Forwarding.Result.REFUSED);
      } else {
        store.run();
      }
    }

    @Override
    public CompletableFuture<Boolean> retire(QueueDeletion deletion) {
      ChangeRules.apply(definitions, new Change.Delete(deletion.stored().key()));
      return CompletableFuture.completedFuture(true);
    }

    @Override
    public CompletableFuture<Boolean> syncDefinitions() {
      return CompletableFuture.completedFuture(false);
    }

    @Override
    public Definitions definitions() {
      return definitions;
    }

    @Override
    public CompletableFuture<Set<Long>> sessions(ShardId id) {
      return CompletableFuture.completedFuture(
          sessions.stream().map(session -> session.id).collect(Collectors.toSet()));
    }

    @Override
    public void markConsumed(Queue queue) {}

    @Override
    public void deleteQueue(long id) {
      throw new AssertionError("no queue here deletes itself");
    }

    @Override
    public DeadLetterCounters deadLetterCounters() {
      return new DeadLetterCounters();
    }

    @Override
    public MessageMemory memory() {
      return new MessageMemory(heapBytes, heapBytes);
    }

    @Override
    public ShardHealth shardHealth() {
      return new ShardHealth(true, 0, false);
    }

    @Override
    public boolean isMemoryLow() {
      return false;
    }

    @Override
    public boolean isDiskLow() {
      return diskLow;
    }

    @Override
    public long diskFree() {
      return diskFree;
    }

    @Override
    public void onStored(int bytes) {}

    @Override
    public long nanoTime() {
      return nowMs * 1_000_000;
    }

    @Override
    public long wallClockMs() {
      return nowMs;
    }
  }

  /** A link whose responses wait until the session takes them. They pass through the codec. */
  private static final class Wire implements Link {
    final Deque<Response> responses = new ArrayDeque<>();
    final Consumer<Response> onSent;
    boolean open = true;

    Wire(Consumer<Response> onSent) {
      this.onSent = onSent;
    }

    @Override
    public <Q> void send(PeerService<Q, ?> service, Q message) {
      Response response =
          (Response) service.request().fromBytes(service.request().toBytes(message));
      responses.add(response);
      onSent.accept(response);
    }

    @Override
    public <Q, R> CompletableFuture<R> call(PeerService<Q, R> service, Q request) {
      throw new AssertionError("shards make no calls");
    }

    @Override
    public boolean isOpen() {
      return open;
    }
  }

  /** Follows {@link ShardApi}, with one consumer for each queue, which has the queue's id. */
  private static final class Session {
    private static final int PREFETCH = 3;

    private record Held(Copy copy, long id, long consumer) {}

    final World world;
    final long id;
    final List<Held> held = new ArrayList<>();
    final TreeMap<Long, Op> pending = new TreeMap<>();
    final Map<Long, Copy> acking = new HashMap<>();
    final Set<Long> rejected = new HashSet<>();
    final List<Op> credits = new ArrayList<>();
    Wire wire = new Wire(this::checkNotAcked);
    long lastOp;
    long lastSent;
    int attempt;
    boolean attaching;
    boolean attached;

    Session(World world, long id) {
      this.world = world;
      this.id = id;
    }

    void send(Op op) {
      pending.put(++lastOp, op);
    }

    void publish() {
      Random random = world.random;
      int choice = random.nextInt(6);
      if (choice == 0) {
        Op first = withId(++world.lastNumber, random.longs(2, 1, 5).distinct().toArray());
        world.repeatable.add(first);
        send(first);
      } else if (choice == 1 && !world.repeatable.isEmpty()) {
        // A client that has lost its node publishes again through another, at once or much later.
        int count = world.repeatable.size();
        send(world.repeatable.get(random.nextBoolean() ? count - 1 : random.nextInt(count)));
      }
      publish(
          random.nextInt(12) == 0 ? 70_000 : 8, random.longs(2, 1, 5).distinct().boxed().toList());
    }

    void publish(int size, List<Long> queues) {
      byte[] body = body(++world.lastNumber, size);
      send(
          new Op.Publish(
              queues,
              new Message(
                  "",
                  "",
                  List.of(),
                  new byte[2],
                  body,
                  true,
                  world.random.nextInt(7),
                  Message.NO_TTL)));
    }

    void settle(Outcome outcome) {
      if (!held.isEmpty()) {
        Held message = held.remove(world.random.nextInt(held.size()));
        send(new Op.Settle(message.copy.queue, message.id, outcome));
        if (outcome == Outcome.ACK) {
          acking.put(lastOp, message.copy);
        }
      }
    }

    void breakLink() {
      Wire broken = wire;
      broken.open = false;
      world.lane.execute(() -> world.shard.withLeader(leader -> leader.onLinkClosed(broken)));
      wire = new Wire(this::checkNotAcked);
      detach();
    }

    private void detach() {
      attempt++;
      attaching = false;
      attached = false;
      lastSent = 0;
      credits.clear();
    }

    void exchange() {
      while (!wire.responses.isEmpty()) {
        onResponse(wire.responses.remove());
      }
      Map<Long, Op> unsent = pending.tailMap(lastSent, false);
      if (!attaching) {
        attaching = true;
        List<Op> state = new ArrayList<>();
        IntStream.rangeClosed(1, 4)
            .forEach(queue ->
                state.add(new Op.Consume(queue, queue, PREFETCH, (int) id % 2, false, false)));
        held.forEach(message ->
            state.add(new Op.Claim(message.copy.queue, message.consumer, List.of(message.id))));
        transmit(true, state, 0, List.of());
      } else if (attached) {
        transmit(
            false, List.copyOf(credits), lastOp - unsent.size() + 1, List.copyOf(unsent.values()));
        credits.clear();
        lastSent = lastOp;
      }
    }

    private void transmit(boolean attaches, List<Op> unnumbered, long first, List<Op> ops) {
      RecordCodec<Request> codec = ShardApi.REQUEST.request();
      Request request =
          codec.fromBytes(
              codec.toBytes(
                  new Request(SHARD, id, attempt, attaches, 4, unnumbered, first, ops, 0)));
      Wire link = wire;
      world.lane.execute(() -> world.shard.onRequest(link, request));
    }

    private void checkNotAcked(Response response) {
      for (Event event : response.events()) {
        if (event instanceof Event.Deliver deliver && deliver.to() > 0) {
          Copy copy = new Copy(deliver.to(), ByteBuffer.wrap(deliver.message().body()).getInt());
          assertFalse(world.acked.contains(copy), copy + " has returned after its ack");
          assertFalse(world.diedEarlier.contains(copy), copy + " is delivered as a dead letter");
        }
      }
    }

    private void onResponse(Response response) {
      if (response.attempt() != attempt) {
        return;
      } else if (response.confirmed() == Response.DETACHED) {
        detach();
        return;
      }
      attached = true;
      for (Event event : response.events()) {
        if (event instanceof Event.Deliver deliver) {
          onDelivery(deliver);
        } else if (event instanceof Event.Reply reply && reply.status() == Event.Status.REJECTED) {
          rejected.add(reply.op());
        }
      }
      while (!pending.isEmpty() && pending.firstKey() <= response.confirmed()) {
        var done = pending.pollFirstEntry();
        if (done.getValue() instanceof Op.Publish publish && !rejected.contains(done.getKey())) {
          publish
              .queues()
              .forEach(queue ->
                  world.confirmed.add(
                      new Copy(queue, ByteBuffer.wrap(publish.message().body()).getInt())));
        }
        Optional.ofNullable(acking.remove(done.getKey())).ifPresent(world.acked::add);
      }
    }

    private void onDelivery(Event.Deliver deliver) {
      long queue =
          deliver.to() > 0
              ? deliver.to()
              : ((Op.Get) requireNonNull(pending.get(-deliver.to()))).queue();
      Copy copy = new Copy(queue, ByteBuffer.wrap(deliver.message().body()).getInt());
      long firstId = world.ids.computeIfAbsent(copy, first -> deliver.id());
      assertEquals(firstId, deliver.id(), copy + " is in its queue twice");
      assertEquals(0, deliver.message().publishId());
      assertTrue(
          world.seen.add(copy) || deliver.redelivered(), copy + " is not marked as redelivered");
      held.add(new Held(copy, deliver.id(), Math.max(0, deliver.to())));
      credits.add(new Op.Window(deliver.size()));
      if (deliver.to() > 0) {
        credits.add(new Op.Credit(queue, queue, deliver.size()));
      }
    }
  }
}
