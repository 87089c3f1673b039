package io.castellan.server.accident;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.catalog.InternalTopic;
import io.castellan.server.amqp.definition.Definition;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqpnode.RabbitProcess;
import io.castellan.server.heap.StateKind;
import io.castellan.server.lifecycle.Closer;
import io.castellan.testing.Await;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.RealTimers;
import io.castellan.testing.Seeds;
import io.castellan.testing.pubsub.BlockingMqtt;
import io.castellan.testing.pubsub.BlockingMqtt.PacketType;
import io.castellan.testing.pubsub.PubSubLaw;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks {@link PubSubLaw} on three nodes, first while only clients fail, and then through faults
 * of nodes and links. The seed repeats the choices, but not their timing.
 */
@Tag("slow")
@RealTimers
class PubSubConservationTest {
  private enum NodeFault {
    /** The node's connections break at once, and it starts again once it has been missed. */
    KILL,
    /** Its connections to the other nodes break, and can be opened again at once. */
    RESET,

    /** It reads no socket and learns of no change, until the others have given it up. */
    PAUSE,

    RESTART,
    /** Only its clients reach it, until the others have missed it. */
    PARTITION
  }

  private static final int TIMEOUT_MS = (int) Await.scaledTimeout(60).toMillis();
  private static final long SEED = Long.getLong("castellan.seed", 0);
  private static final int FAULTS =
      Integer.getInteger("castellan.faults", CompatibilityMatrix.isFull() ? 24 : 3);

  private final Site site;
  private final List<Machine> nodes;
  private final QueueWorkload queues;
  private final List<PubSubClients> ports;
  private final Random random = new Random(SEED);
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private volatile boolean faulty;

  PubSubConservationTest(@TempDir Path root) {
    site = new Site(root, true);
    nodes = RabbitLayout.cluster(site, 3);
    queues = new QueueWorkload(site, nodes);
    ports = nodes.stream().map(node -> new PubSubClients(site, node)).toList();
  }

  @Test
  void whatClientsWereToldHoldsAndNothingIsLeftOver() throws Exception {
    try (Closer cleanUp = TrialLog.install()) {
      site.log.capture("operator");
      cleanUp.<AutoCloseable>add(
          () -> site.log.save(Path.of("target", "accidents", "conservation.log")));
      cleanUp.add(site.network);
      for (Machine node : nodes) {
        cleanUp.<AutoCloseable>add(node::kill);
        // A session's queue has the type of the node through which it first subscribes.
        String keys = node.id == 2 ? "mqtt.durable_queue_type = quorum\n" : "";
        node.config.computeIfPresent(
            "CONF", (key, conf) -> conf.replace(RabbitLayout.PREFETCH, keys));
        node.start(Map.of());
      }
      cleanUp.<AutoCloseable>add(threads::shutdownNow);
      Await.eventually(queues::checkInSync);

      finish(startHistories());

      faulty = true;
      List<Future<?>> histories = startHistories();
      try {
        for (int i = 0; i < FAULTS && histories.stream().noneMatch(Future::isDone); i++) {
          Machine victim = i % 3 == 0 ? definitionsLeader() : nodes.get(random.nextInt(3));
          inject(NodeFault.values()[i % NodeFault.values().length], victim, "will/" + i);
        }
      } finally {
        faulty = false;
      }
      finish(histories);
      assertEquals(List.of(), site.log.linesWith("unexpected error"));
    }
  }

  private List<Future<?>> startHistories() {
    var target =
        new PubSubLaw.Target(
            ports.stream().map(node -> node.mqtt).toList(),
            ports.stream().map(node -> node.stomp).toList(),
            faulty,
            faulty ? 20 : 0);
    List<Future<?>> histories = new ArrayList<>();
    for (PubSubLaw law : PubSubLaw.values()) {
      Random seeds = new Random(random.nextLong());
      histories.add(
          threads.submit(() -> {
            for (int i = 0;
                target.faulty() ? faulty : i < Seeds.count(CompatibilityMatrix.isFull() ? 30 : 1);
                i++) {
              law.check(target, seeds.nextInt(Integer.MAX_VALUE));
              site.log.step(law + " has held");
            }
          }));
    }
    return histories;
  }

  private void finish(List<Future<?>> histories) {
    assertAll(histories.stream().map(history -> history::get));
    // Sooner than the server's own timeouts, which would hide a leak.
    Await.eventually(
        "an idle cluster",
        Duration.ofSeconds(30),
        () -> {
          for (Machine node : nodes) {
            Definitions definitions = amqp(node).definitions();
            assertEquals(
                List.of(),
                Stream.of(
                        Definition.Queue.class,
                        Definition.Binding.class,
                        Definition.ClientState.class)
                    .flatMap(kind -> definitions.all(kind).map(Definition::key))
                    .toList(),
                "Left over on " + node);
            for (StateKind kind : List.of(StateKind.SESSIONS, StateKind.CLIENT_STATE)) {
              assertEquals(0, amqp(node).budget().used(kind), kind + " on " + node);
            }
          }
        });
  }

  /** A device on the victim leaves a will, and one on another node does not. */
  private void inject(NodeFault fault, Machine victim, String willTopic) throws Exception {
    Machine other = nodes.get(victim.id % 3);
    try (BlockingMqtt device = connect(victim, "device", willTopic + "/device");
        BlockingMqtt watcher = connect(other, "watcher", willTopic + "/watcher")) {
      watcher.subscribe(willTopic + "/+", 1);
      device.ping();
      site.log.step(fault + " of " + victim);
      switch (fault) {
        case KILL -> {
          site.network.sever(ends -> ends.contains(victim));
          victim.kill();
        }
        case RESET -> site.network.sever(ends -> ends.size() > 1 && ends.contains(victim));
        case PAUSE -> {
          ((RabbitProcess) victim.server()).pause();
          site.network.hold(ends -> ends.size() > 1 && ends.contains(victim));
        }
        case RESTART -> victim.stop();
        case PARTITION -> site.network.hold(ends -> ends.size() > 1 && ends.contains(victim));
      }
      if (fault == NodeFault.RESET) {
        site.network.release();
        device.publish(willTopic + "/alive", "", false);
        device.disconnect();
      }
      assertEquals(
          willTopic + (fault == NodeFault.RESET ? "/alive" : "/device"),
          watcher.await(PacketType.PUBLISH).topic());
      watcher.disconnect();
    } finally {
      if (fault == NodeFault.PAUSE) {
        ((RabbitProcess) victim.server()).resume();
      }
    }
    site.network.release();
    victim.start(Map.of());
    Await.eventually(queues::checkInSync);
    Await.eventually(() -> {
      try (BlockingMqtt probe = connect(victim, "device", "")) {
        probe.disconnect();
      }
    });
  }

  private BlockingMqtt connect(Machine node, String clientId, String willTopic) throws IOException {
    BlockingMqtt client = new BlockingMqtt(ports.get(nodes.indexOf(node)).mqtt, true, TIMEOUT_MS);
    client.sendConnect(clientId, true, 0, willTopic);
    client.awaitConnAck();
    return client;
  }

  private Machine definitionsLeader() {
    int leader =
        amqp(nodes.get(0)).cluster().partitions(InternalTopic.DEFINITIONS.topic()).get(0).leader();
    return nodes.stream()
        .filter(node -> amqp(node).cluster().brokerId() == leader)
        .findAny()
        .orElseThrow();
  }

  private static AmqpBroker amqp(Machine node) {
    return ((RabbitProcess) node.server()).amqp();
  }
}
