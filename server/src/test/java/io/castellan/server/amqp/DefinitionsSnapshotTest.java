package io.castellan.server.amqp;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.castellan.server.amqp.catalog.InternalTopic;
import io.castellan.server.amqp.definition.Definitions;
import io.castellan.server.logs.LogCluster;
import io.castellan.testing.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Snapshots of the definitions on real brokers. */
@Tag("slow")
class DefinitionsSnapshotTest {
  @Test
  void historyLeavesEveryDiskAndANodeThatWasAwayLearnsOfDeletions(@TempDir Path root)
      throws Exception {
    try (AmqpTestCluster cluster = new AmqpTestCluster(root, 3, Map.of())) {
      awaitInSync(cluster);
      Connection connection = cluster.connect(1);
      Channel channel = connection.createChannel();
      channel.exchangeDeclare("deleted", "direct", true);
      channel.exchangeDeclare("kept", "direct", true);
      cluster.stop(2);
      channel.exchangeDelete("deleted");
      for (int i = 0; i < 40; i++) {
        channel.exchangeDeclare("x" + i, "direct", true, false, Map.of("a", "a".repeat(100_000)));
        channel.exchangeDelete("x" + i);
      }
      connection.close();
      cluster.start(2);
      awaitInSync(cluster);
      for (int node = 0; node < 3; node++) {
        Path directory = cluster.logDir(node).resolve(InternalTopic.DEFINITIONS.topic() + "-0");
        Await.until("a small log in " + directory, () -> logBytes(directory) < 8 << 20);
      }

      // Only a writer reads its replica, so the node that was away must become one.
      cluster.stopApp(0);
      cluster.stopApp(1);
      LogCluster logs = cluster.broker(2).logCluster();
      String topic = InternalTopic.DEFINITIONS.topic();
      logs.reassign(topic, Map.of(0, List.of(2, 0, 1))).get();
      Await.until(
          "the new writer",
          () -> {
            logs.electPreferred(topic, List.of(0)).exceptionally(notNeeded -> null).get();
            return InternalTopic.leader(logs, topic, 0) == 2;
          });
      cluster.server(2).broker().syncDefinitions().get();
      Definitions definitions = cluster.server(2).broker().definitions();
      assertNull(definitions.exchange("/", "deleted"));
      assertNotNull(definitions.exchange("/", "kept"));
      assertFalse(definitions.areLoginsLocked());
    }
  }

  private static void awaitInSync(AmqpTestCluster cluster) {
    LogCluster logs = cluster.broker(1).logCluster();
    Await.until(
        "three replicas",
        () -> logs.partitions(InternalTopic.DEFINITIONS.topic()).get(0).isr().size() == 3);
  }

  private static long logBytes(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .filter(file -> file.toString().contains(".log"))
          .mapToLong(file -> file.toFile().length())
          .sum();
    }
  }
}
