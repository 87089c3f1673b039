package io.castellan.compat.kafka;

import static io.castellan.compat.harness.KafkaServer.APACHE_3_4;
import static io.castellan.compat.harness.KafkaServer.CASTELLAN;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaCluster.Roles;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.TestServer;
import io.castellan.compat.harness.TestTopics;
import io.castellan.compat.harness.ZooKeeperOnly;
import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.Produce;
import io.castellan.kafka.protocol.record.RecordBatchBuilder;
import io.castellan.testing.Await;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.RealTimers;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests a Castellan broker as the controller of Apache Kafka brokers. */
@ExtendWith(ProcessLeakCheck.class)
@RealTimers
@ZooKeeperOnly
class CastellanControllingApacheBrokersTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /**
   * The brokers' config. The offsets topic is replicated so that groups survive a broker failure.
   * The long checkpoint interval makes brokers checkpoint high watermarks only once, at startup.
   * The backoff keeps a broker running while its controlled shutdown fails.
   */
  private static final List<String> BROKER_CONFIG =
      List.of(
          "zookeeper.session.timeout.ms=3000",
          "offsets.topic.replication.factor=3",
          "controlled.shutdown.retry.backoff.ms=5000",
          "replica.high.watermark.checkpoint.interval.ms=600000");

  /**
   * Returns the inter-broker protocol versions to test. With the older ones, the controller sends
   * older versions of all its requests, and partition leaders write the ISR to ZooKeeper
   * themselves.
   */
  static List<String> protocols() {
    return CompatibilityMatrix.isFull() ? List.of("3.4", "2.3", "0.11.0") : List.of("3.4");
  }

  @ParameterizedTest
  @MethodSource("protocols")
  void managesApacheBrokersThroughTopicLifecycle(String protocol, @TempDir Path directory)
      throws IOException {
    List<String> brokerConfig = new ArrayList<>(BROKER_CONFIG);
    if (!protocol.equals("3.4")) {
      // Set inter.broker.protocol.version only for protocols older than 3.4. For 3.4 it stays
      // unset, to test that Castellan detects the version by itself.
      brokerConfig.add("inter.broker.protocol.version=" + protocol);
    }
    try (KafkaCluster cluster =
            KafkaCluster.withZooKeeper(directory, brokerConfig, "minSessionTimeout=1000")
                .add(Roles.BROKER, 0, 1, 2);
        ClusterTools tools = new ClusterTools(cluster, ApacheRelease.KAFKA_3_4_1)) {
      cluster.start(CASTELLAN, 0);
      cluster.start(APACHE_3_4, 1);
      cluster.start(APACHE_3_4, 2);
      TestTopics topics = cluster.topics();
      topics.create("t", List.of(List.of(1, 2), List.of(2, 1)));
      topics.awaitDescribed(
          1, "t", "Leader: 1 Replicas: 1,2 Isr: 1,2", "Leader: 2 Replicas: 2,1 Isr: 2,1");
      produceAndConsume(tools, 2, 1);
      topics.create("gone", List.of(List.of(1, 2)));
      topics.awaitDescribed(1, "gone", "Leader: 1 Replicas: 1,2 Isr: 1,2");
      topics.create("alone", List.of(List.of(1)));
      topics.awaitDescribed(1, "alone", "Leader: 1 Replicas: 1 Isr: 1");

      cluster.kill(1);
      topics.awaitDescribed(
          2, "t", "Leader: 2 Replicas: 1,2 Isr: 2", "Leader: 2 Replicas: 2,1 Isr: 2");
      topics.awaitDescribed(
          0, "t", "Leader: 2 Replicas: 1,2 Isr: 2", "Leader: 2 Replicas: 2,1 Isr: 2");
      produceAndConsume(tools, 2, 2);
      // Delete a topic while broker 1 is down. The broker must delete its replica after it
      // restarts.
      tools.run(0, ApacheCliTool.TOPICS, "--delete --topic gone");
      assertTrue(containsFile(cluster.directory(1), "gone-0"));
      cluster.start(APACHE_3_4, 1);
      topics.awaitDescribed(
          1, "t", "Leader: 2 Replicas: 1,2 Isr: 2,1", "Leader: 2 Replicas: 2,1 Isr: 2,1");
      Await.until(
          "broker 1 to delete its replica",
          TIMEOUT,
          () -> !containsFile(cluster.directory(1), "gone-0"));
      assertKeepsHighWatermarks(cluster.directory(1));

      if (CompatibilityMatrix.isFull()) {
        reassignAndRestartBroker(cluster, tools);
      }

      tools.run(0, ApacheCliTool.TOPICS, "--delete --topic t|alone");
      List.of("t", "alone").forEach(cluster.everyBroker()::awaitNoTopic);
      assertStoppingBrokerRejectsWritesAfterHandoff(cluster);
      cluster.stopAll();
    }
  }

  /**
   * A broker keeps retrying its controlled shutdown while it leads partitions that no other replica
   * can take over. Meanwhile it must reject writes to the partitions whose leadership has already
   * moved, because those writes would be lost.
   */
  private static void assertStoppingBrokerRejectsWritesAfterHandoff(KafkaCluster cluster)
      throws IOException {
    cluster.topics().create("goes", List.of(List.of(1, 0)));
    cluster.topics().create("stays", List.of(List.of(1, 2)));
    cluster.topics().awaitDescribed(1, "goes", "Leader: 1 Replicas: 1,0 Isr: 1,0");
    cluster.stop(2);
    cluster.topics().awaitDescribed(0, "stays", "Leader: 1 Replicas: 1,2 Isr: 1");
    TestServer leaving = cluster.process(1);
    CompletableFuture<Duration> stopping = CompletableFuture.supplyAsync(() -> cluster.stop(1));
    cluster.topics().awaitDescribed(0, "goes", "Leader: 0 Replicas: 1,0 Isr: 0");
    cluster.topics().awaitDescribed(1, "goes", "Leader: 0");
    assertEquals(ErrorCode.NOT_LEADER_OR_FOLLOWER.code(), produce(cluster.port(1), "goes"));
    leaving.kill();
    stopping.join();
  }

  /**
   * Produces one record to the given broker, whether or not it is the leader, and returns the error
   * code.
   */
  private static short produce(int port, String topic) throws IOException {
    ByteBuf records = Unpooled.buffer();
    new RecordBatchBuilder(records).append(1, null, new byte[10]).finish();
    try (RawKafkaConnection connection = new RawKafkaConnection(port)) {
      Produce.Response response =
          connection.sendAndReceive(
              ApiKey.PRODUCE,
              7,
              SinglePartitionProduceRequestBuilder.of(1, topic, 0, records).request(),
              Produce.Response.class);
      return SinglePartitionProduceRequestBuilder.error(requireNonNull(response));
    }
  }

  /**
   * Asserts that the broker's high watermark checkpoint lists all of its partitions. This shows
   * that the controller included all of them in its first LeaderAndIsr request to the broker. An
   * Apache Kafka broker checkpoints only the partitions in that first request, and resets the high
   * watermarks of all others to 0.
   */
  private static void assertKeepsHighWatermarks(Path directory) {
    Path file = directory.resolve("logs").resolve("replication-offset-checkpoint");
    try {
      List<String> checkpointLines = Files.readAllLines(file);
      for (String partition : List.of("alone 0 ", "t 0 ", "t 1 ", "__consumer_offsets 0 ")) {
        assertTrue(
            checkpointLines.stream().anyMatch(line -> line.startsWith(partition)),
            checkpointLines::toString);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Reassigns a partition to the Castellan broker, which becomes its leader when the other
   * replica's broker stops.
   */
  private static void reassignAndRestartBroker(KafkaCluster cluster, ClusterTools tools) {
    reassign(
        cluster,
        tools,
        "{\"version\":1,\"partitions\":[{\"topic\":\"t\",\"partition\":0,\"replicas\":[0,2]}]}");
    TestTopics topics = cluster.topics();
    topics.awaitDescribed(
        1, "t", "Leader: 2 Replicas: 0,2 Isr: 2,0", "Leader: 2 Replicas: 2,1 Isr: 2,1");
    cluster.stop(2);
    topics.awaitDescribed(
        1, "t", "Leader: 0 Replicas: 0,2 Isr: 0", "Leader: 1 Replicas: 2,1 Isr: 1");
    produceAndConsume(tools, 1, 3);
    cluster.start(APACHE_3_4, 2);
    topics.awaitDescribed(
        2, "t", "Leader: 0 Replicas: 0,2 Isr: 0,2", "Leader: 1 Replicas: 2,1 Isr: 1,2");
  }

  private static void reassign(KafkaCluster cluster, ClusterTools tools, String plan) {
    Path file = cluster.directory(0).resolve("plan.json");
    try {
      Files.writeString(file, plan);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    tools.run(0, ApacheCliTool.REASSIGN_PARTITIONS, "--execute --reassignment-json-file " + file);
  }

  private static boolean containsFile(Path directory, String name) {
    try (Stream<Path> files = Files.walk(directory)) {
      return files.anyMatch(file -> file.endsWith(name));
    } catch (IOException | UncheckedIOException concurrentChange) {
      return true;
    }
  }

  private static void produceAndConsume(ClusterTools tools, int broker, int times) {
    tools.run(
        broker,
        ApacheCliTool.CONSOLE_PRODUCER,
        List.of("one", "two", "three"),
        "--topic t --request-required-acks all");
    assertEquals(
        3L * times,
        tools
            .run(
                broker,
                ApacheCliTool.CONSOLE_CONSUMER,
                "--topic t --from-beginning --timeout-ms 20000 --max-messages " + 3 * times)
            .lines()
            .count());
  }
}
