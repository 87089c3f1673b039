package io.castellan.server.amqp.catalog;

import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.amqp.protocol.FieldTable;
import io.castellan.amqp.protocol.FieldValue;
import io.castellan.server.amqp.catalog.CatalogCluster.Node;
import io.castellan.server.amqp.definition.Change;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definition.Binding;
import io.castellan.server.amqp.definition.Definition.ClientState;
import io.castellan.server.amqp.definition.Definition.Exchange;
import io.castellan.server.amqp.definition.Definition.Parameter;
import io.castellan.server.amqp.definition.Definition.Queue;
import io.castellan.server.amqp.definition.Definition.Vhost;
import io.castellan.server.amqp.definition.QueueType;
import io.castellan.server.amqp.definition.ShardId;
import io.castellan.server.amqp.wire.FormatLevel;
import io.castellan.server.heap.StateKind;
import io.castellan.testing.Seeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Random changes, failovers, crashes, pauses and broken links, against a model of each vhost.
 *
 * <p>Invariant: the definitions are what the confirmed changes have made them, without the
 * exclusive queues of nodes that have restarted. The log's size follows them.
 */
class CatalogSimulationTest {
  private static final int STEPS = 4000;
  private static final String BALLAST = "x".repeat(800);

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void definitionsAreWhatWasConfirmed(boolean faulty) {
    int seeds = Seeds.count(8);
    int trimmed = 0;
    for (int seed = 0; seed < seeds; seed++) {
      Random random = new Random(seed);
      try (CatalogCluster cluster = new CatalogCluster(random)) {
        assertDoesNotThrow(() -> run(cluster, random, faulty), "seed " + seed);
        trimmed += cluster.startOffset > 0 ? 1 : 0;
      }
    }
    assertTrue(trimmed >= seeds / 2, "too few histories had a snapshot");
  }

  /**
   * Invariant: a crash loses no retained value that was acknowledged or is a few seconds old, any
   * other fault loses none that was confirmed, and all nodes end with the same one.
   */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void onlyACrashLosesADeferredValue(boolean crashes) {
    for (int seed = 0; seed < Seeds.count(4); seed++) {
      Random random = new Random(seed);
      try (CatalogCluster cluster = new CatalogCluster(random)) {
        assertDoesNotThrow(() -> runSensors(cluster, random, crashes), "seed " + seed);
      }
    }
  }

  private static void runSensors(CatalogCluster cluster, Random random, boolean crashes) {
    var _ = cluster.nodes.get(0).catalog.submit(new Change.Create(Vhost.named(Sensor.VHOST)));
    cluster.pass(1);
    List<Sensor> sensors = IntStream.range(0, 4).mapToObj(i -> new Sensor(cluster, i)).toList();
    for (int round = 0; round < 8; round++) {
      int faultStep = 150 + random.nextInt(50);
      for (int step = 0; step < 200; step++) {
        if (step >= faultStep && random.nextInt(10) == 0) {
          Node node = cluster.nodes.get(random.nextInt(3));
          switch (random.nextInt(crashes ? 6 : 4)) {
            case 0 -> cluster.cutALink();
            case 1 -> node.paused = true;
            case 2 -> cluster.pass(1);
            case 3 -> cluster.elect(node.self.brokerId());
            case 4 -> cluster.restart(node.self.brokerId(), FormatLevel.CURRENT);
            default -> restartAll(cluster);
          }
        } else if (random.nextInt(3) == 0) {
          sensors.get(random.nextInt(sensors.size())).publish(random);
        }
        IntStream.range(0, 10).forEach(i -> cluster.step());
        sensors.forEach(sensor -> sensor.check(crashes));
      }
      cluster.nodes.forEach(node -> node.paused = false);
      cluster.pass(8);
      sensors.forEach(sensor -> sensor.settle(crashes));
      if (round % 2 == 1) {
        cluster.compact();
        restartAll(cluster);
        cluster.pass(4);
        sensors.forEach(sensor -> sensor.settle(crashes));
      }
    }
  }

  private static void restartAll(CatalogCluster cluster) {
    IntStream.range(0, 3).forEach(id -> cluster.restart(id, FormatLevel.CURRENT));
  }

  private static void run(CatalogCluster cluster, Random random, boolean faulty) {
    List<Tenant> tenants =
        IntStream.range(0, 6).mapToObj(i -> new Tenant(cluster, i, random, faulty)).toList();
    for (int step = 0; step < STEPS; step++) {
      Node node = cluster.nodes.get(random.nextInt(3));
      int choice = random.nextInt(1000);
      if (choice < 6) {
        cluster.elect(node.self.brokerId());
      } else if (choice < 8) {
        cluster.compact();
      } else if (choice < 14) {
        cluster.pass(1);
      } else if (choice < 40) {
        node.tick();
      } else if (choice < 50 && faulty) {
        disturb(cluster, node, random);
      } else if (choice < 60) {
        node.paused = false;
        cluster.clock.advanceMs(30);
      } else if (choice < 300) {
        tenants.get(random.nextInt(tenants.size())).act();
      } else {
        IntStream.range(0, 5).forEach(i -> cluster.step());
      }
      tenants.forEach(Tenant::check);
    }
    cluster.nodes.forEach(node -> node.paused = false);
    converge(cluster, tenants);
    restartAll(cluster);
    converge(cluster, tenants);
    long logBytes = cluster.logBytes();
    cluster.compact();
    cluster.log.values().removeIf(entry -> entry.value() == null);
    assertTrue(logBytes <= 2 * cluster.logBytes() + CatalogCluster.SLACK_BYTES, "history is kept");
  }

  private static void disturb(CatalogCluster cluster, Node node, Random random) {
    switch (random.nextInt(8)) {
      case 0, 1 -> cluster.restart(node.self.brokerId(), FormatLevel.CURRENT);
      case 2, 3 -> cluster.cutALink();
      case 4, 5 -> node.paused = true;
      case 6 -> cluster.pass(4);
      default -> cluster.clock.advanceMs(WriterTerm.FOLLOWER_TIMEOUT_MS);
    }
  }

  private static void converge(CatalogCluster cluster, List<Tenant> tenants) {
    for (int i = 0; i < 8; i++) {
      cluster.pass(1);
      tenants.forEach(Tenant::check);
    }
    for (Tenant tenant : tenants) {
      assertNull(tenant.pending, "a change is stuck");
      cluster.nodes.forEach(node -> assertEquals(tenant.possible, Set.of(tenant.on(node))));
    }
    for (Node node : cluster.nodes) {
      assertFalse(node.definitions.areLoginsLocked());
      long stateBytes =
          node.definitions.all(ClientState.class).mapToLong(ClientState::heapBytes).sum();
      assertEquals(stateBytes, node.definitions.tableBytes("t"));
      assertEquals(stateBytes, node.budget.budget().used(StateKind.CLIENT_STATE));
      assertEquals(
          Set.copyOf(cluster.nodes.get(0).definitions.all()), Set.copyOf(node.definitions.all()));
    }
  }

  /** A client that retains one value at a time, mostly without an acknowledgement. */
  private static final class Sensor {
    static final String VHOST = "sensors";
    private static final int ABSENT = 0;

    private final CatalogCluster cluster;
    private final String topic;

    /** What the topic may have, oldest first. */
    private final List<Integer> possible = new ArrayList<>(List.of(ABSENT));

    private Node node;
    private @Nullable CompletableFuture<Boolean> pending;
    private boolean deferrable;
    private int published;

    Sensor(CatalogCluster cluster, int index) {
      this.cluster = cluster;
      topic = "t" + index;
      node = cluster.nodes.get(index % 3);
    }

    void publish(Random random) {
      if (pending != null || !node.joined) {
        return;
      }
      int choice = random.nextInt(20);
      // A repeated value changes nothing in memory, but its acknowledgement needs the disk.
      int value = choice == 0 ? ABSENT : choice == 1 ? published : ++published;
      deferrable = choice > 2;
      possible.add(value);
      ClientState state =
          new ClientState(
              VHOST, ClientState.RETAINED, topic, 0, ByteBuffer.allocate(40).putInt(value).array());
      pending =
          node.catalog.submit(
              new Change.Fenced(
                  ClientState.key(VHOST, "session", topic),
                  0,
                  value == ABSENT ? List.of(state.key()) : List.of(),
                  value == ABSENT ? List.of() : List.of(state),
                  false,
                  deferrable));
    }

    void check(boolean crashes) {
      if (pending != null && pending.isDone() && !pending.isCompletedExceptionally()) {
        pending = null;
        if (!deferrable || !crashes) {
          possible.subList(0, possible.size() - 1).clear();
        }
      }
    }

    /** Compares the nodes once they are quiet. What they have then must stay. */
    void settle(boolean crashes) {
      check(crashes);
      assertTrue(pending == null || !cluster.nodes.contains(node), "a change is stuck");
      pending = null;
      node = cluster.nodes.get(node.self.brokerId());
      int found = on(node);
      assertTrue(possible.contains(found), () -> topic + " has " + found + ", not " + possible);
      cluster.nodes.forEach(other -> assertEquals(found, on(other), "the nodes differ"));
      possible.clear();
      possible.add(found);
    }

    private int on(Node holder) {
      ClientState state = holder.definitions.table(VHOST, ClientState.RETAINED).get(topic);
      return state == null ? ABSENT : ByteBuffer.wrap(state.value()).getInt();
    }
  }

  /**
   * A client that changes its own vhost through one node. The model has the names of what exists,
   * with {@code exchange>queue} for a binding.
   */
  private static final class Tenant {
    private static final List<String> EXCHANGES = List.of("plain", "plain", "other", "auto");
    private static final List<String> QUEUES = List.of("own1", "own2", "own3", "kept");

    private final CatalogCluster cluster;
    private final Random random;
    private final boolean faulty;
    private final String vhost;
    private final Map<String, Long> ids = new HashMap<>();
    private final Set<Long> usedIds = new HashSet<>();
    private Node node;
    private @Nullable CompletableFuture<Boolean> pending;
    private long sentMs;
    private int probes;

    /** There are several states if a change may or may not have taken effect. */
    private Set<Set<String>> possible = Set.of(Set.of());

    private Set<Set<String>> ifConfirmed = possible;

    Tenant(CatalogCluster cluster, int index, Random random, boolean faulty) {
      this.cluster = cluster;
      this.random = random;
      this.faulty = faulty;
      vhost = "v" + index;
      node = cluster.nodes.get(index % 3);
    }

    void act() {
      if (pending != null || !node.joined) {
        return;
      }
      Set<String> state = possible.iterator().next();
      String source = EXCHANGES.get(random.nextInt(4));
      String name = QUEUES.get(random.nextInt(4));
      boolean own = name.startsWith("own");
      ShardId shard =
          own
              ? ShardId.local(node.self.brokerId(), node.self.incarnation(), 0)
              : ShardId.replicated("t", 0);
      int choice = random.nextInt(80);
      if (choice == 0 || !state.contains("vhost")) {
        toggle(state, Vhost.named(vhost));
      } else if (choice >= 76 && ids.containsKey(name)) {
        submit(
            new Change.SetArguments(
                ids.get(name), FieldTable.EMPTY.with("x-expires", FieldValue.of(choice))),
            possible);
      } else if (choice >= 60) {
        takeSession(state);
      } else if (choice < 3 || !state.contains(source)) {
        toggle(
            state,
            new Exchange(
                vhost, source, "fanout", true, source.equals("auto"), false, FieldTable.EMPTY));
      } else if (choice < 14) {
        probe(BALLAST);
      } else if (choice < 26 || !state.contains(name)) {
        toggle(
            state,
            new Queue(
                vhost,
                name,
                0,
                QueueType.CLASSIC,
                !own,
                false,
                own ? node.self.name() : "",
                FieldTable.EMPTY,
                shard));
      } else {
        toggle(state, new Binding(vhost, source, name, true, "", FieldTable.EMPTY));
      }
    }

    /** Gives the session a new token, and in the same change adds or deletes a value. */
    private void takeSession(Set<String> state) {
      ClientState session = new ClientState(vhost, "t", "session", ++probes, new byte[0]);
      ClientState value =
          new ClientState(
              vhost, "t", "value" + random.nextInt(6), 0, new byte[random.nextInt(100)]);
      long token = node.definitions.get(session.key()) instanceof ClientState old ? old.token() : 0;
      Set<String> next = new TreeSet<>(state);
      next.remove("session" + token);
      next.add(name(session));
      boolean adds = !next.remove(name(value)) && next.add(name(value));
      submit(
          new Change.Fenced(
              session.key(),
              token,
              List.of(value.key()),
              adds ? List.of(session, value) : List.of(session)),
          Set.of(next));
    }

    private void toggle(Set<String> state, Definition definition) {
      String name = name(definition);
      Set<String> next = new TreeSet<>(state);
      if (next.add(name)) {
        submit(new Change.Create(definition), Set.of(next));
      } else {
        submit(
            new Change.Delete(definition.key()),
            Set.of(without(state, name.equals("vhost") ? "" : name)));
      }
    }

    /**
     * Deletes all whose name contains a text, and an auto-delete exchange with its last binding.
     */
    private static Set<String> without(Set<String> state, String text) {
      Set<String> next = new TreeSet<>(state);
      next.removeIf(name -> name.contains(text));
      if (state.toString().contains("auto>") && !next.toString().contains("auto>")) {
        next.remove("auto");
      }
      return next;
    }

    /** Makes a change outside the model, after which no earlier one can still take effect. */
    private void probe(String text) {
      submit(new Change.Put(new Parameter("", "", vhost, text + probes++)), possible);
    }

    private void submit(Change change, Set<Set<String>> result) {
      ifConfirmed = result;
      possible = Stream.concat(possible.stream(), result.stream()).collect(Collectors.toSet());
      sentMs = cluster.clock.monotonicMs();
      pending = node.catalog.submit(change);
    }

    void check() {
      int id = node.self.brokerId();
      if (node.lostExclusives && cluster.nodes.contains(node)) {
        assertTrue(
            cluster.nodes.stream()
                .anyMatch(other -> other.self.incarnation() > node.self.incarnation()),
            "lost without a crash");
        cluster.restart(id, FormatLevel.CURRENT);
      }
      if (!cluster.nodes.contains(node)) {
        node = cluster.nodes.get(id);
        possible =
            possible.stream().map(state -> without(state, "own")).collect(Collectors.toSet());
        pending = failedFuture(new IOException("crashed"));
      }
      if (pending == null || !pending.isDone() || !node.joined) {
        return;
      } else if (pending.isCompletedExceptionally()
          || cluster.clock.monotonicMs() - sentMs >= Catalog.TIMEOUT_MS) {
        probe("");
        return;
      }
      Set<String> found = on(node);
      assertTrue(
          ifConfirmed.contains(found), () -> vhost + " has " + found + ", not " + ifConfirmed);
      if (!faulty) {
        cluster.nodes.forEach(other -> assertEquals(found, on(other), "confirmed too early"));
      }
      possible = Set.of(found);
      pending = null;
      QUEUES.forEach(this::checkId);
    }

    /** Invariant: a queue keeps its id, no other gets it, and it then counts as deleted. */
    private void checkId(String name) {
      Queue queue = node.definitions.queue(vhost, name);
      Long earlier = queue == null ? ids.remove(name) : ids.put(name, queue.id());
      if (queue == null) {
        assertTrue(earlier == null || node.definitions.isDeleted(earlier));
      } else {
        assertTrue(earlier == null ? usedIds.add(queue.id()) : earlier == queue.id());
        assertEquals(queue, node.definitions.queue(queue.id()));
      }
    }

    Set<String> on(Node holder) {
      return holder.definitions.all().stream()
          .filter(definition ->
              definition.vhost().equals(vhost) || definition.equals(Vhost.named(vhost)))
          .map(Tenant::name)
          .filter(name -> !name.isEmpty() && !name.startsWith("amq."))
          .collect(Collectors.toCollection(TreeSet::new));
    }

    private static String name(Definition definition) {
      if (definition instanceof Binding binding) {
        return binding.source() + ">" + binding.destination();
      } else if (definition instanceof ClientState state) {
        return state.name() + state.token();
      }
      return definition instanceof Vhost ? "vhost" : definition.key().names().get(1);
    }
  }
}
