package io.castellan.server.amqp.shard;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.server.amqp.catalog.ShardHealth;
import io.castellan.server.amqp.definition.Change;
import io.castellan.server.amqp.definition.ChangeRules;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.Member;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.definition.QueueDeletion;
import io.castellan.server.amqp.definition.QueueType;
import io.castellan.server.amqp.definition.ShardId;
import io.castellan.server.amqp.message.Message;
import io.castellan.server.amqp.message.MessageMemory;
import io.castellan.server.amqp.queue.Event;
import io.castellan.server.amqp.queue.Event.Status;
import io.castellan.server.amqp.queue.Op;
import io.castellan.server.amqp.queue.Outcome;
import io.castellan.server.lane.Clock;
import io.castellan.server.logging.LoggerCapture;
import io.castellan.testing.Seeds;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The conservation law: each confirmed message is acknowledged, still held, passed on as a dead
 * letter, or dropped by a rule that the user set. Queues on three shards dead-letter into each
 * other, expire and are deleted, while leaders change, nodes pause and the clock jumps. The model
 * knows only what clients were told, and when. {@code -Dcastellan.seed=N} runs one seed. {@link
 * io.castellan.testing.pubsub.PubSubLaw} continues the law to the clients of MQTT and STOMP.
 */
class ConservationSimulationTest {
  private static final int STEPS = 600;
  private static final int STEP_MS = 50;
  private static final int NAMES = 6;
  private static final String WORK = "work";

  /** Stands for an absent limit, and is small enough to be added to a time. */
  private static final long NONE = Long.MAX_VALUE / 4;

  @Test
  void everyConfirmedMessageIsAckedHeldPassedOnOrDroppedByARule() {
    Long only = Long.getLong("castellan.seed");
    int outlived = 0;
    for (long seed :
        only == null ? LongStream.range(0, Seeds.count(60)).toArray() : new long[] {only}) {
      World world = new World(seed);
      try {
        world.setsClockBack = seed % 3 == 0;
        world.run();
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
      }
      outlived += world.outlived;
    }
    assertTrue(only != null || outlived > 0, "no dead letter outlived its queue");
  }

  @Test
  void overdueQueuesTakeTheirTurnsByDeadline() {
    World world = new World(0);
    for (int ttlS : List.of(7, 3, 9, 5, 4)) {
      world.declare(
          "delay" + ttlS,
          Rules.delay(1000L * ttlS, WORK),
          0,
          queue -> world.publish(queue, ttlS, 4));
    }
    world.pass(1000);
    world.wallMs += 3_600_000;
    world.pass(1000);
    assertEquals(List.of(3, 4, 5, 7, 9), List.copyOf(world.work.storedMs.keySet()));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anEndedQueueStaysEndedUnlessAnOlderReleaseHasServedItSince(boolean older) {
    World world = new World(0);
    SimulatedShard shard = world.work.shard;
    world.catalogDown = true;
    shard.submit(new Op.Delete(world.work.id, false, false), (status, none) -> {});
    world.pass(1000);
    if (older) {
      shard.leadAsOlderRelease(world.random);
    }
    List<Status> replies = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      shard.failOver(world.random);
      shard.submit(new Op.Count(world.work.id, true), (status, none) -> replies.add(status));
      world.pass(1000);
    }
    assertEquals(Collections.nCopies(3, older ? Status.OK : Status.NOT_FOUND), replies);
  }

  /**
   * Sends a job through two delay queues. The second expires a second after the job is due there.
   */
  private static World chain(int firstTtlMs) {
    World world = new World(0);
    world.pass(500);
    world.declare("last", new Rules(1000, firstTtlMs + 2000L, NONE, WORK, false), 0, last -> {});
    world.declare("first", Rules.delay(firstTtlMs, "last"), 1, first -> world.publish(first, 1, 4));
    return world;
  }

  @ParameterizedTest
  @CsvSource({"true,1300", "true,2500", "true,20000", "false,1300", "false,20000"})
  void aTightChainSurvivesAnOutageJustBeforeItsJobIsDue(boolean pauses, int outageMs) {
    World world = chain(5000);
    SimulatedShard first = world.shards.get(1);
    world.pass(4900);
    first.paused = pauses;
    first.stalled = true;
    world.pass(outageMs);
    first.paused = false;
    first.stalled = false;
    world.pass(2000);
    assertEquals(1, world.work.storedMs.size());
  }

  @ParameterizedTest
  @CsvSource({"20000,21000", "70000,11000"})
  void aChainSurvivesANewLeaderWhoseClockIsBehind(int ttlMs, int maxWaitMs) {
    World world = chain(ttlMs);
    world.pass(1000);
    world.wallMs -= 3_600_000;
    world.pass(ttlMs - 2000);
    world.shards.get(1).failOver(world.random);
    world.pass(maxWaitMs + 1000);
    assertEquals(1, world.work.storedMs.size());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aClockThatIsSetBackMakesAJobNeitherLateNorEarly(boolean corrected) {
    World world = chain(5000);
    world.pass(1000);
    world.wallMs -= 3_600_000;
    world.pass(1000);
    world.wallMs += corrected ? 3_600_000 : 0;
    world.pass(3900);
    assertEquals(0, world.work.storedMs.size());
    world.pass(1000);
    assertEquals(1, world.work.storedMs.size());
    long idleMs = world.wallMs - world.work.shard.report(0).changed().get(0).stats().idleSinceMs();
    assertTrue(idleMs >= 0 && idleMs < 3000, "idle for " + idleMs);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theStuckDeadLettersOfAnExpiredQueueAreLoggedWithRemedies(boolean deletesTarget) {
    World world = new World(0);
    world.refusing = true;
    world.declare(
        "q", new Rules(1, 1000, NONE, WORK, true), 1, queue -> world.publish(queue, 1, 4));
    try (LoggerCapture log = new LoggerCapture(EndedQueues.class)) {
      world.pass(40_000);
      assertEquals(1, log.lines().size());
      assertTrue(log.lines().get(0).contains("queue=q messages=1"));
    }
    if (deletesTarget) {
      world.deleteDefinition(world.work.id);
    } else {
      world.refusing = false;
    }
    world.pass(2000);
    assertEquals(deletesTarget ? 0 : 1, world.work.storedMs.size());
    assertEquals(world.work.storedMs.size(), world.messages());
  }

  /**
   * A queue's arguments.
   *
   * @param target the queue for its dead letters, or an empty string
   */
  private record Rules(
      long ttlMs, long expiresMs, long maxLength, String target, boolean atLeastOnce) {
    static Rules delay(long ttlMs, String target) {
      return new Rules(ttlMs, ttlMs + 10_000, NONE, target, false);
    }

    FieldTable arguments() {
      Map<String, FieldValue> all = new HashMap<>();
      all.put("x-message-ttl", FieldValue.of(ttlMs));
      all.put("x-expires", FieldValue.of(expiresMs));
      all.put("x-max-length", FieldValue.of(maxLength));
      all.values().removeIf(FieldValue.of(NONE)::equals);
      if (!target.isEmpty()) {
        all.put("x-dead-letter-exchange", FieldValue.of(""));
        all.put("x-dead-letter-routing-key", FieldValue.of(target));
      }
      if (atLeastOnce) {
        all.put("x-overflow", FieldValue.of("reject-publish"));
        all.put("x-dead-letter-strategy", FieldValue.of("at-least-once"));
      }
      return FieldTable.of(all);
    }
  }

  /** One life of a queue. Messages are known by their numbers. */
  private static final class Model {
    final long id;
    final Rules rules;
    final SimulatedShard shard;

    /** The confirmed messages, each with the time of its confirm. */
    final Map<Integer, Long> storedMs = new LinkedHashMap<>();

    final Set<Integer> delivered = new HashSet<>();
    final Set<Integer> rejected = new HashSet<>();
    final Set<Integer> refused = new HashSet<>();

    /** Acknowledged, stored in the target, or without a target that exists. */
    final Set<Integer> left = new HashSet<>();

    boolean moved;
    long usedMs;
    long deletedMs = NONE;

    Model(long id, Rules rules, SimulatedShard shard) {
      this.id = id;
      this.rules = rules;
      this.shard = shard;
    }

    /** Checks the law, once all that the queue still held has been acknowledged. */
    void check(boolean ended, long setBackMs) {
      Set<Integer> gone = new HashSet<>(storedMs.keySet());
      gone.removeAll(left);
      if (rules.target.isEmpty()) {
        boolean drops = ended || rules.ttlMs != NONE || rules.maxLength != NONE;
        gone.removeIf(number -> drops || rejected.contains(number));
      } else if (ended) {
        // A deletion gives up what a target refuses. Otherwise the end takes only what was not due.
        gone.removeIf(number -> deletedMs != NONE && refused.contains(number));
        gone.removeIf(number -> delivered.contains(number) && !rejected.contains(number));
        assertTrue(gone.size() <= rules.maxLength, () -> "lost beyond the limit of " + rules);
        // Under a new leader whose clock is behind, a TTL may start again, as x-expires does.
        boolean mayBeLate = moved && (deletedMs != NONE || rules.ttlMs > rules.expiresMs);
        long endMs = Math.min(deletedMs, usedMs + rules.expiresMs) - (mayBeLate ? setBackMs : 0);
        gone.removeIf(number ->
            !rejected.contains(number)
                && requireNonNull(storedMs.get(number)) + rules.ttlMs > endMs);
      }
      assertEquals(Set.of(), gone, () -> "lost from queue " + id + " with " + rules);
    }
  }

  private static final class World implements ShardHost, Clock {
    final Random random;
    final Definitions definitions = new Definitions();
    final MessageMemory memory = new MessageMemory(1 << 30, 1 << 30);
    final DeadLetterCounters counters = new DeadLetterCounters();
    final List<SimulatedShard> shards = new ArrayList<>();
    final Map<Long, Model> queues = new TreeMap<>();
    final List<Long> deletions = new ArrayList<>();

    /** The messages that were sent through delay queues, and must all reach the work queue. */
    final Set<Integer> jobs = new HashSet<>();

    final Model work;
    long elapsedMs;
    long wallMs = 1_000_000_000;
    long setBackMs;
    long allServedMs;
    int lastNumber;
    int outlived;
    boolean setsClockBack;
    boolean refusing;
    boolean catalogDown;

    World(long seed) {
      random = new Random(seed);
      definitions.setVersion(0);
      definitions.put(new Member(0, "node", 1));
      definitions.put(Definition.Vhost.named("/"));
      for (ShardId id :
          List.of(
              ShardId.replicated("log", 0), ShardId.replicated("log", 1), ShardId.local(0, 1, 0))) {
        shards.add(new SimulatedShard(id, this, this));
      }
      work = create(WORK, new Rules(NONE, NONE, NONE, "", false), 0);
    }

    /** Returns a time that no shard's is slower than, unless it has a new leader. */
    long nowMs() {
      return setsClockBack ? elapsedMs : wallMs;
    }

    void run() {
      pass(500);
      for (int i = 0; i < STEPS; i++) {
        int choice = random.nextInt(100);
        if (choice < 5) {
          accident();
        } else if (choice < 6) {
          delayJob();
        } else if (choice < 9) {
          step(950); // Too short to count as downtime, so several timers are overdue at once.
        } else if (choice < 45) {
          useQueue(random.nextInt(NAMES));
        } else {
          step(STEP_MS);
        }
      }
      shards.forEach(shard -> shard.paused = false);
      refusing = false;
      catalogDown = false;
      pass(3000);
      for (long ms = 0; ms < 40_000; ms += 200) {
        step(200);
      }
      check();
    }

    private void check() {
      long counted = messages();
      List<Integer> held = new ArrayList<>();
      definitions
          .all(Queue.class)
          .forEach(
              queue -> assertEquals(NONE, model(queue).rules.expiresMs, "a queue has not expired"));
      for (Queue queue : definitions.all(Queue.class).toList()) {
        Model model = model(queue);
        for (int before = -1; before < held.size(); pass(1000)) {
          before = held.size();
          IntStream.range(0, 100).forEach(i -> get(model, Outcome.ACK, held::add));
        }
      }
      queues.values().forEach(queue -> queue.check(definitions.queue(queue.id) == null, setBackMs));
      jobs.removeAll(work.left);
      assertEquals(Set.of(), jobs, "delayed jobs are lost");
      assertEquals(held.size(), counted, "the held messages were miscounted");
      assertEquals(0, messages());
      assertEquals(0, definitions.all(Definition.Parameter.class).count(), "deletions are left");
    }

    private long messages() {
      return shards.stream()
          .flatMap(shard -> shard.report(Long.MAX_VALUE).totals().stream())
          .mapToLong(total -> total.stats().messages())
          .sum();
    }

    private void accident() {
      SimulatedShard replicated = shards.get(random.nextInt(2));
      switch (random.nextInt(10)) {
        case 0 -> step(15_000); // All nodes pause.
        case 1 -> wallMs += 3_600_000;
        case 2 -> {
          long ms = setsClockBack ? random.nextInt(100_000) : 0;
          wallMs -= ms;
          setBackMs += ms;
        }
        case 3 -> refusing = !refusing;
        case 4 -> catalogDown = !catalogDown;
        case 5 -> replicated.paused = !replicated.paused;
        case 6 -> {
          replicated.paused = true;
          IntStream.range(0, 60).forEach(i -> step(250));
          replicated.paused = false;
        }
        default -> {
          replicated.failOver(random);
          definitions
              .all(Queue.class)
              .filter(queue -> queue.shard().equals(replicated.id))
              .forEach(queue -> model(queue).moved = true);
        }
      }
    }

    /** Declares delay queues and publishes, as frameworks do for each message. */
    private void delayJob() {
      int number = ++lastNumber;
      jobs.add(number);
      Consumer<Model> publish = queue -> publish(queue, number, 4);
      declare(
          "last",
          Rules.delay(3000, WORK),
          0,
          last -> declare("first", Rules.delay(2000, "last"), 1, publish));
    }

    private void useQueue(int index) {
      Queue existing = definitions.queue("/", "q" + index);
      int choice = random.nextInt(30);
      if (existing == null || choice < 3) {
        int shard = random.nextInt(shards.size());
        boolean atLeastOnce = shard == 1 && random.nextBoolean();
        int next = index + random.nextInt(NAMES);
        String target = atLeastOnce || next >= NAMES ? WORK : next == index ? "" : "q" + next;
        declare(
            "q" + index,
            new Rules(limit(1500), limit(3000), atLeastOnce ? NONE : limit(5), target, atLeastOnce),
            shard,
            queue -> {});
        return;
      }
      Model queue = model(existing);
      if (choice < 5) {
        queue.deletedMs = Math.min(queue.deletedMs, nowMs());
        if (queue.shard.id.isLocal()) {
          deleteDefinition(queue.id); // As when an exclusive queue's connection closes.
        } else {
          queue.shard.submit(new Op.Delete(queue.id, false, false), (status, none) -> {});
        }
      } else if (choice < 13) {
        get(queue, choice < 7 ? Outcome.ACK : Outcome.DISCARD, number -> {});
      } else {
        publish(queue, ++lastNumber, choice == 13 ? 150_000 : 4);
      }
    }

    private long limit(int max) {
      return random.nextInt(3) == 0 ? NONE : 1L + random.nextInt(max);
    }

    private Model model(Queue queue) {
      return requireNonNull(queues.get(queue.id()));
    }

    private Model create(String name, Rules rules, int shardIndex) {
      SimulatedShard shard = shards.get(shardIndex);
      QueueType type = shardIndex == 1 ? QueueType.QUORUM : QueueType.CLASSIC;
      ChangeRules.apply(
          definitions,
          new Change.Create(
              new Queue(
                  "/",
                  name,
                  0,
                  type,
                  !shard.id.isLocal(),
                  false,
                  "",
                  rules.arguments(),
                  shard.id)));
      Model queue = new Model(requireNonNull(definitions.queue("/", name)).id(), rules, shard);
      queues.put(queue.id, queue);
      shard.onQueueChanged(queue.id);
      return queue;
    }

    void declare(String name, Rules rules, int shardIndex, Consumer<Model> then) {
      Queue existing = definitions.queue("/", name);
      Model queue = existing == null ? create(name, rules, shardIndex) : model(existing);
      long sentMs = nowMs();
      queue.shard.submit(
          new Op.Count(queue.id, true),
          (status, none) -> {
            if (status == Status.OK) {
              queue.usedMs = sentMs;
              then.accept(queue);
            } else {
              deleteDefinition(queue.id);
              declare(name, rules, shardIndex, then);
            }
          });
    }

    void publish(Model queue, int number, int size) {
      byte[] body = ByteBuffer.allocate(size).putInt(number).array();
      enqueue(queue, new Message("", "", List.of(), new byte[2], body, true, 0, Message.NO_TTL));
    }

    private CompletableFuture<Status> enqueue(Model queue, Message message) {
      int number = ByteBuffer.wrap(message.body()).getInt();
      CompletableFuture<Status> confirm = new CompletableFuture<>();
      queue.shard.submit(
          new Op.Publish(List.of(queue.id), message), (status, none) -> confirm.complete(status));
      // A publish that comes after its queue's end is confirmed like any without a route.
      queue.shard.submit(
          new Op.Count(queue.id, false),
          (status, none) -> {
            if (status == Status.OK && confirm.join() == Status.OK) {
              queue.storedMs.put(number, nowMs());
            }
          });
      return confirm;
    }

    private void get(Model queue, Outcome outcome, Consumer<Integer> onMessage) {
      queue.shard.submit(
          new Op.Get(queue.id),
          (status, got) ->
              got.forEach(delivery -> onMessage.accept(settle(queue, delivery, outcome))));
    }

    private static int settle(Model queue, Event.Deliver delivery, Outcome outcome) {
      int number = ByteBuffer.wrap(delivery.message().body()).getInt();
      queue.delivered.add(number);
      queue.shard.submit(
          new Op.Settle(queue.id, delivery.id(), outcome),
          (status, none) -> {
            if (status == Status.OK) {
              (outcome == Outcome.ACK ? queue.left : queue.rejected).add(number);
            }
          });
      return number;
    }

    private void deleteDefinition(long id) {
      ChangeRules.apply(definitions, new Change.DeleteQueue(id));
      requireNonNull(queues.get(id)).shard.onQueueChanged(id);
    }

    void pass(int ms) {
      IntStream.range(0, ms / STEP_MS).forEach(i -> step(STEP_MS));
    }

    private void step(int ms) {
      elapsedMs += ms;
      wallMs += ms;
      if (shards.stream().allMatch(SimulatedShard::isServing)) {
        allServedMs = elapsedMs;
      }
      if (!catalogDown) {
        deletions.forEach(this::deleteDefinition);
        deletions.clear();
      }
      shards.forEach(shard -> shard.step(random.nextInt(8)));
    }

    @Override
    public void forward(Forwarding deadLetter, Consumer<Forwarding.Result> whenDone) {
      Model from = model(deadLetter.from());
      int number = ByteBuffer.wrap(deadLetter.message().body()).getInt();
      assertEquals(from.rules.target, deadLetter.settings().deadLetterKey());
      Queue target = definitions.queue("/", from.rules.target);
      if (deadLetter.deferring().get() || (target != null && model(target).shard.paused)) {
        deadLetter.deferring().set(true);
        whenDone.accept(Forwarding.Result.DEFERRED);
      } else if (target == null) {
        from.left.add(number);
        whenDone.accept(Forwarding.Result.UNROUTABLE);
      } else if (refusing && from.rules.atLeastOnce) {
        from.refused.add(number);
        whenDone.accept(Forwarding.Result.REFUSED);
      } else {
        outlived += definitions.queue(from.id) == null ? 1 : 0;
        Message message =
            requireNonNull(deadLetter.death())
                .deadLetter(
                    deadLetter.message(), deadLetter.from().name(), "", target.name(), wallMs);
        enqueue(model(target), message)
            .thenAccept(status -> {
              if (status == Status.OK) {
                from.left.add(number);
              }
              whenDone.accept(
                  status == Status.OK ? Forwarding.Result.STORED : Forwarding.Result.REFUSED);
            });
      }
    }

    @Override
    public ShardHealth shardHealth() {
      // A stall is noticed as late as a node's silence would be.
      return new ShardHealth(
          elapsedMs - allServedMs < ShardHealth.SILENCE_MS - Forwarding.STALL_MS,
          shards.stream().mapToLong(SimulatedShard::epoch).sum(),
          true);
    }

    @Override
    public void markConsumed(Queue queue) {}

    @Override
    public void deleteQueue(long id) {
      deletions.add(id);
    }

    @Override
    public CompletableFuture<Boolean> retire(QueueDeletion deletion) {
      ChangeRules.apply(definitions, new Change.Delete(deletion.stored().key()));
      return completedFuture(true);
    }

    @Override
    public CompletableFuture<Boolean> syncDefinitions() {
      throw new AssertionError("a queue's messages were taken for orphans");
    }

    @Override
    public Definitions definitions() {
      return definitions;
    }

    @Override
    public CompletableFuture<Set<Long>> sessions(ShardId shard) {
      return completedFuture(Set.of(1L));
    }

    @Override
    public MessageMemory memory() {
      return memory;
    }

    @Override
    public DeadLetterCounters deadLetterCounters() {
      return counters;
    }

    @Override
    public boolean isMemoryLow() {
      return false;
    }

    @Override
    public boolean isDiskLow() {
      return true; // So that the logs are cleaned often.
    }

    @Override
    public long diskFree() {
      return Long.MAX_VALUE;
    }

    @Override
    public void onStored(int bytes) {}

    @Override
    public long nanoTime() {
      return elapsedMs * 1_000_000;
    }

    @Override
    public long wallClockMs() {
      return wallMs;
    }
  }
}
