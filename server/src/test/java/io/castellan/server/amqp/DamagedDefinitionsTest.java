package io.castellan.server.amqp;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.rabbitmq.client.AuthenticationFailureException;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.MessageProperties;
import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.catalog.InternalTopic;
import io.castellan.server.amqp.definition.Change;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.amqp.definition.LostRecords;
import io.castellan.server.logs.LogCluster;
import io.castellan.testing.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Damage to the definitions' log. */
@Tag("slow")
class DamagedDefinitionsTest {
  private static final String TOPIC = InternalTopic.DEFINITIONS.topic();

  /** They fill two segments and a half. */
  private static final int EXCHANGES = 32;

  @Test
  void damageCostsAtMostTheRecordsThatItCovers(@TempDir Path directory) throws Exception {
    try (AmqpTestCluster cluster = new AmqpTestCluster(directory, 1, Map.of())) {
      try (Connection connection = cluster.connect(0)) {
        Channel channel = connection.createChannel();
        channel.queueDeclare("orders", true, false, false, null);
        channel.confirmSelect();
        channel.basicPublish("", "orders", MessageProperties.PERSISTENT_BASIC, new byte[1]);
        channel.waitForConfirmsOrDie();
        channel.exchangeDeclare("deleted", "direct", true);
        channel.exchangeDelete("deleted");
      }

      Definitions intact =
          restart(
                  cluster,
                  log ->
                      log.replaceFirst("guest", "gXXst")
                          .replaceFirst("(?s)^(.*)deleted", "$1delXted"))
              .definitions();
      assertNull(intact.exchange("/", "deleted"));
      cluster.connect(0).close();

      AmqpBroker broker =
          restart(
              cluster, log -> log.replace("amq.match", "amq.mXtch").replace("orders", "ordXrs"));
      assertNull(broker.definitions().queue("/", "orders"));
      assertNotNull(broker.definitions().exchange("/", "amq.topic"));
      assertThrows(AuthenticationFailureException.class, () -> cluster.connect(0));
      broker.catalog().submit(new Change.Delete(LostRecords.LOCK.key())).get();
      try (Connection connection = cluster.connect(0)) {
        Channel channel = connection.createChannel();
        channel.queueDeclare("orders", true, false, false, null);
        Await.strictly("the kept message", () -> channel.messageCount("orders") == 1);
      }
    }
  }

  @Test
  void missingSegmentIsFetchedAgainUnlessAllReplicasLackIt(@TempDir Path directory)
      throws Exception {
    try (AmqpTestCluster cluster =
        new AmqpTestCluster(directory, 3, Map.of(), Map.of("log.cleaner.enable", "false"))) {
      awaitWriter(cluster);
      try (Connection connection = cluster.connect(0)) {
        Channel channel = connection.createChannel();
        for (int i = 0; i < EXCHANGES; i++) {
          channel.exchangeDeclare(name(i), "direct", true, false, Map.of("a", "a".repeat(100_000)));
        }
      }
      String middle = name(EXCHANGES / 2);

      for (String exchange : List.of(middle, name(0))) {
        restartWithout(exchange, cluster, List.of(0));
        Definitions healed = awaitWriter(cluster);
        assertNotNull(healed.exchange("/", exchange));
        assertFalse(healed.areLoginsLocked());
      }

      restartWithout(middle, cluster, List.of(0, 1, 2));
      cluster.server(0).broker().syncDefinitions().get();
      Definitions rest = cluster.server(0).broker().definitions();
      assertNull(rest.exchange("/", middle));
      assertNotNull(rest.exchange("/", name(0)));
      assertTrue(rest.areLoginsLocked());
    }
  }

  private static String name(int exchange) {
    return "<exchange " + exchange + ">";
  }

  /**
   * Returns the definitions once node 0, the preferred leader, writes them, and all are in sync.
   */
  private static Definitions awaitWriter(AmqpTestCluster cluster) {
    LogCluster logs = cluster.broker(0).logCluster();
    Await.strictly(
        "a record of the preferred leader",
        () -> {
          LogCluster.Placement now = logs.partitions(TOPIC).get(0);
          long version = cluster.server(0).broker().definitions().version();
          return now.isr().size() == 3
              && now.leader() == 0
              && logs.log(TOPIC, 0).epochAt(version - 1) == now.leaderEpoch();
        });
    return cluster.server(0).broker().definitions();
  }

  private static void restartWithout(String exchange, AmqpTestCluster cluster, List<Integer> nodes)
      throws Exception {
    nodes.forEach(cluster::stopApp);
    nodes.forEach(cluster::stop);
    List<FutureTask<Integer>> starts = new ArrayList<>();
    for (int node : nodes) {
      deleteSegmentOf(exchange, cluster.logDir(node).resolve(TOPIC + "-0"));
      starts.add(
          new FutureTask<>(() -> {
            cluster.start(node);
            return node;
          }));
    }
    starts.forEach(start -> new Thread(start).start());
    for (FutureTask<Integer> start : starts) {
      start.get();
    }
  }

  /** Deletes the indexes too, by which recovery would notice the loss. */
  private static void deleteSegmentOf(String text, Path directory) throws IOException {
    int deleted = 0;
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : files.filter(one -> one.toString().endsWith(".log")).toList()) {
        if (Files.readString(file, ISO_8859_1).contains(text)) {
          for (String suffix : List.of(".log", ".index", ".timeindex")) {
            Files.delete(directory.resolve(file.getFileName().toString().replace(".log", suffix)));
          }
          deleted++;
        }
      }
    }
    assertEquals(1, deleted);
  }

  private static AmqpBroker restart(AmqpTestCluster cluster, UnaryOperator<String> damage)
      throws Exception {
    cluster.stop(0);
    Path file = cluster.logDir(0).resolve("__amqp_definitions-0/" + "0".repeat(20) + ".log");
    Files.writeString(file, damage.apply(Files.readString(file, ISO_8859_1)), ISO_8859_1);
    cluster.start(0);
    return cluster.server(0).broker();
  }
}
