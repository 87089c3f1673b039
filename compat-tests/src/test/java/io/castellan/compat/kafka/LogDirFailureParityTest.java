package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.client.LogDirFailureTestProducer;
import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CastellanProcessLauncher;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.SingleBrokerClusterProcesses;
import io.castellan.compat.harness.ZooKeeperOnly;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that Castellan and Apache Kafka serve the same topics when one of two log directories
 * disappears under a running broker, is still missing at restart, and then returns.
 */
@ExtendWith(ProcessLeakCheck.class)
class LogDirFailureParityTest {
  static final String EXPECTED_LOG_ERRORS =
      "Log directory is offline|[Pp]artition (is|stays) offline|Cannot serve the partition|A broker"
          + " failed to become leader or follower";

  @Test
  void sameTopicsStayAvailableAsOnApacheKafkaWhenLogDirFails(@TempDir Path root) throws Exception {
    try (ApacheCliToolRunner client =
        ApacheCliToolRunner.withTestClients(ApacheRelease.KAFKA_3_9_2)) {
      List<String> expected =
          runScenario(
              client,
              SingleBrokerClusterProcesses::apache,
              Files.createDirectory(root.resolve("apache")));
      assertEquals(
          expected,
          runScenario(
              client,
              SingleBrokerClusterProcesses::castellan,
              Files.createDirectory(root.resolve("castellan"))));
      List<String> bothTopicsServed = List.of("written [one, two]", "one: 0 one", "two: 0 two");
      List<String> oneTopicServed = List.of("written [one]", "one: 0 one");
      assertEquals(
          Stream.of(bothTopicsServed, oneTopicServed, oneTopicServed, bothTopicsServed)
              .flatMap(List::stream)
              .toList(),
          expected);
    }
  }

  /**
   * In a mixed cluster, the controller must move leadership away from the failed log directory,
   * whether it runs on Castellan or on Apache Kafka.
   */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @ZooKeeperOnly
  void apacheAndCastellanControllersMoveLeadershipAwayFromFailedLogDir(
      boolean castellanIsController, @TempDir Path root) throws Exception {
    String a = Files.createDirectory(root.resolve("a")).toString();
    String b = Files.createDirectory(root.resolve("b")).toString();
    String dirs = "log.dirs=" + a + "," + b;
    int port = FreePorts.free();
    try (ServerProcess zooKeeper =
            CastellanProcessLauncher.zooKeeper(root, port, "minSessionTimeout=1000");
        MixedApacheCastellanKafkaCluster cluster =
            new MixedApacheCastellanKafkaCluster(
                root,
                "127.0.0.1:" + port,
                List.of("auto.leader.rebalance.enable=false"),
                ApacheRelease.KAFKA_3_4_1)) {
      ServerProcess controller =
          castellanIsController
              ? cluster.startCastellan(0)
              : cluster.startApache(0, ApacheRelease.KAFKA_3_4_1);
      ServerProcess other =
          castellanIsController
              ? cluster.startApache(1, ApacheRelease.KAFKA_3_4_1, dirs)
              : cluster.startCastellan(1, dirs);
      cluster.run(0, ApacheCliTool.TOPICS, "--create --topic t --replica-assignment 1:0,1:0");
      produce(cluster);
      controller.expectLogError(EXPECTED_LOG_ERRORS);
      other.expectLogError(EXPECTED_LOG_ERRORS);
      Path failing = root.resolve(Files.exists(root.resolve("a/t-0")) ? "a" : "b");
      Files.move(failing, root.resolve("gone"));
      // the broker detects the failed log directory only when it writes to it
      produce(cluster);
      cluster.awaitDescribed(
          0, "t", "Leader: 0 Replicas: 1,0 Isr: 0", "Leader: 1 Replicas: 1,0 Isr: 1,0");
      cluster.awaitDescribed(
          1, "t", "Leader: 0 Replicas: 1,0 Isr: 0", "Leader: 1 Replicas: 1,0 Isr: 1,0");
      other.stop();
      Files.move(root.resolve("gone"), failing);
      other =
          castellanIsController
              ? cluster.startApache(1, ApacheRelease.KAFKA_3_4_1, dirs)
              : cluster.startCastellan(1, dirs);
      cluster.awaitInSync("t", 2, 2);
      other.stop();
      controller.stop();
      zooKeeper.stop();
    }
  }

  private static void produce(MixedApacheCastellanKafkaCluster cluster) {
    cluster.run(
        0,
        ApacheCliTool.CONSOLE_PRODUCER,
        IntStream.range(0, 200).mapToObj(i -> "record " + i).toList(),
        "--topic t --request-required-acks all --batch-size 100");
  }

  private static List<String> runScenario(
      ApacheCliToolRunner client,
      BiFunction<Path, List<String>, SingleBrokerClusterProcesses> start,
      Path directory)
      throws IOException {
    Path a = Files.createDirectory(directory.resolve("a"));
    Path b = Files.createDirectory(directory.resolve("b"));
    List<String> brokerConfig = List.of("log.dirs=" + a + "," + b);
    Path movedAside = directory.resolve("gone");
    List<String> transcript = new ArrayList<>();
    Path failing;
    try (SingleBrokerClusterProcesses servers = start.apply(directory, brokerConfig)) {
      transcript.addAll(produceAndConsume(client, servers, 0));
      failing = Files.exists(a.resolve("two-0")) ? a : b;
      servers.kafka().expectLogError(EXPECTED_LOG_ERRORS);
      Files.move(failing, movedAside);
      transcript.addAll(produceAndConsume(client, servers, 1));
    }
    Files.writeString(failing, "no directory");
    try (SingleBrokerClusterProcesses servers = start.apply(directory, brokerConfig)) {
      servers.kafka().expectLogError(EXPECTED_LOG_ERRORS);
      transcript.addAll(produceAndConsume(client, servers, 1));
    }
    Files.delete(failing);
    Files.move(movedAside, failing);
    try (SingleBrokerClusterProcesses servers = start.apply(directory, brokerConfig)) {
      transcript.addAll(produceAndConsume(client, servers, 0));
    }
    return transcript;
  }

  private static List<String> produceAndConsume(
      ApacheCliToolRunner client, SingleBrokerClusterProcesses servers, int failed) {
    CliToolResult run =
        client.run(
            LogDirFailureTestProducer.class.getName(),
            List.of(servers.bootstrap(), String.valueOf(failed)),
            List.of(),
            false);
    assertEquals(0, run.exitCode(), run::toString);
    return run.lines();
  }
}
