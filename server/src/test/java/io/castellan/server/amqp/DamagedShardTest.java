package io.castellan.server.amqp;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.GetResponse;
import com.rabbitmq.client.MessageProperties;
import io.castellan.server.amqp.catalog.ClusterMembership;
import io.castellan.server.logs.LogCluster;
import io.castellan.testing.Await;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Damage on the disk costs nothing if another replica is in sync, and otherwise only the message
 * that it hits.
 */
@Tag("slow")
class DamagedShardTest {
  private static final String TOPIC = "__amqp_classic";
  private static final int QUEUES = 12;
  private static final int ROUNDS = 3;
  private static final int BODY = -1;

  /**
   * By partition, the damaged byte of a batch: a body, its offset, length, magic, checksum and
   * count.
   */
  private static final int[] DAMAGE = {BODY, 6, 9, 16, 18, 25};

  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({"false, 1", "false, 2", "true, 1", "true, 2"})
  void theOnlyReplicaKeepsAllOtherMessages(boolean crash, int round) throws Exception {
    try (AmqpTestCluster cluster = new AmqpTestCluster(directory, 1, Map.of())) {
      fill(cluster);
      cluster.stop(0);
      if (crash) {
        Files.delete(cluster.logDir(0).resolve(".kafka_cleanshutdown"));
      }
      String lost = damage(cluster, 0, round);
      cluster.start(0);
      assertAllBut(lost, cluster);
    }
  }

  @Test
  void oneReplicaOfThreeFetchesTheRecordsAgain() throws Exception {
    try (AmqpTestCluster cluster = new AmqpTestCluster(directory, 1, Map.of())) {
      fill(cluster);
      // Once leaders move, a log may end in a block that is never committed.
      List<String> intact = contents(cluster, 0);
      cluster.start(1);
      cluster.start(2);
      LogCluster logs = cluster.broker(0).logCluster();
      Await.strictly(
          "three replicas",
          () -> logs.partitions(TOPIC).stream().allMatch(partition -> partition.isr().size() == 3));
      cluster.stopApp(1);
      damage(cluster, 1, 1);
      cluster.start(1);
      assertAllBut("", cluster);
      Await.strictly(
          "the records to be fetched again",
          () -> {
            List<String> now = contents(cluster, 1);
            return now.equals(contents(cluster, 0))
                && IntStream.range(0, DAMAGE.length)
                    .allMatch(i -> now.get(i).startsWith(intact.get(i)));
          });
    }
  }

  @Test
  void aForcedRecoveryGoesOnWithoutDeletedLogs() throws Exception {
    try (AmqpTestCluster cluster = new AmqpTestCluster(directory, 1, Map.of())) {
      fill(cluster);
      cluster.stop(0);
      Files.delete(file(cluster, 0, 0));
      Files.move(cluster.logDir(0).resolve(TOPIC + "-1"), directory.resolve("moved"));
      cluster.start(0);
      ClusterMembership membership = cluster.server(0).broker().membership();
      long lost = 2L * QUEUES / DAMAGE.length;
      Await.strictly("queues to be unavailable", () -> membership.unavailable().size() == lost);
      membership.forceRecovery().get();
      try (Connection connection = cluster.connect(0)) {
        Channel channel = connection.createChannel();
        long messages = 0;
        for (int queue = 0; queue < QUEUES; queue++) {
          messages += channel.messageCount("q" + queue);
        }
        assertEquals((QUEUES - lost) * ROUNDS, messages);
      }
    }
  }

  /** Publishes each round in a transaction, so that the queues of a shard share its block. */
  private static void fill(AmqpTestCluster cluster) throws Exception {
    try (Connection connection = cluster.connect(0)) {
      Channel channel = connection.createChannel();
      channel.txSelect();
      for (int round = 0; round < ROUNDS; round++) {
        for (int queue = 0; queue < QUEUES; queue++) {
          channel.queueDeclare("q" + queue, true, false, false, Map.of());
          channel.basicPublish(
              "",
              "q" + queue,
              MessageProperties.PERSISTENT_BASIC,
              body(round, queue).getBytes(ISO_8859_1));
        }
        channel.txCommit();
      }
    }
  }

  private static String body(int round, int queue) {
    return "<round " + round + " of q" + queue + ">";
  }

  private static Path file(AmqpTestCluster cluster, int node, int partition) {
    return cluster.logDir(node).resolve(TOPIC + "-" + partition).resolve("0".repeat(20) + ".log");
  }

  private static List<String> contents(AmqpTestCluster cluster, int node) throws IOException {
    List<String> contents = new ArrayList<>();
    for (int partition = 0; partition < DAMAGE.length; partition++) {
      contents.add(new String(Files.readAllBytes(file(cluster, node, partition)), ISO_8859_1));
    }
    return contents;
  }

  /** Damages a round's batch in every partition, and returns the body that it has changed. */
  private static String damage(AmqpTestCluster cluster, int node, int round) throws IOException {
    String lost = "";
    for (int partition = 0; partition < DAMAGE.length; partition++) {
      byte[] bytes = Files.readAllBytes(file(cluster, node, partition));
      String text = new String(bytes, ISO_8859_1);
      int position = text.indexOf("<round " + round);
      if (DAMAGE[partition] == BODY) {
        lost = text.substring(position, text.indexOf('>', position) + 1);
      } else {
        int batch = 0;
        for (int next = 0; next < position; next += 12 + ByteBuffer.wrap(bytes).getInt(next + 8)) {
          batch = next;
        }
        position = batch + DAMAGE[partition];
      }
      try (RandomAccessFile out =
          new RandomAccessFile(file(cluster, node, partition).toFile(), "rw")) {
        out.seek(position);
        out.write(bytes[position] ^ 0x10);
      }
    }
    return lost;
  }

  private static void assertAllBut(String lost, AmqpTestCluster cluster) throws Exception {
    try (Connection connection = cluster.connect(0)) {
      Channel channel = connection.createChannel();
      for (int queue = 0; queue < QUEUES; queue++) {
        for (int round = 0; round < ROUNDS; round++) {
          if (!body(round, queue).equals(lost)) {
            GetResponse got = channel.basicGet("q" + queue, true);
            assertEquals(
                body(round, queue), got == null ? "none" : new String(got.getBody(), ISO_8859_1));
          }
        }
        assertEquals(0, channel.messageCount("q" + queue));
      }
    }
  }
}
