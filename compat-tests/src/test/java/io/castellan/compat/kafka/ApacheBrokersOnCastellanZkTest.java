package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaCluster.Roles;
import io.castellan.compat.harness.KafkaServer;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.TestServer;
import io.castellan.compat.harness.ZooKeeperOnly;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.EveryBroker;
import io.castellan.testing.RealTimers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests Apache Kafka brokers on Castellan's ZooKeeper through restarts, a controller crash, a
 * controller pause longer than its session timeout, topic deletion and config changes.
 */
@ExtendWith(ProcessLeakCheck.class)
@RealTimers
@ZooKeeperOnly
class ApacheBrokersOnCastellanZkTest {
  private static final List<String> MESSAGES = List.of("one", "two", "three");
  private static final Duration SESSION_TIMEOUT = Duration.ofSeconds(6);
  private static final List<String> BROKER_CONFIG =
      List.of(
          "offsets.topic.replication.factor=2",
          "zookeeper.session.timeout.ms=" + SESSION_TIMEOUT.toMillis());

  @ParameterizedTest
  @EnumSource(
      value = ApacheRelease.class,
      names = {"KAFKA_2_7_2", "KAFKA_3_9_2"})
  void apacheBrokersSurviveControllerFailuresAndRestarts(
      ApacheRelease release, @TempDir Path directory) {
    CompatibilityMatrix.sample(release == ApacheRelease.KAFKA_3_9_2);
    KafkaServer apache = KafkaServer.of(release);
    try (KafkaCluster cluster =
            KafkaCluster.withZooKeeper(directory, BROKER_CONFIG).add(Roles.BROKER, 0, 1);
        ClusterTools tools = new ClusterTools(cluster, release);
        BrokerZnodes znodes = new BrokerZnodes(cluster.bootstrapControllers())) {
      cluster.start(apache, 0);
      cluster.start(apache, 1);
      znodes.awaitRegistered(0, 1);
      cluster.everyBroker().awaitBrokers(2);
      createAlterAndDeleteTopics(cluster, tools, znodes);
      verifyControllerFailover(cluster, apache, tools, znodes);
      verifyPausedControllerLosesSession(cluster, znodes);
      if (CompatibilityMatrix.isFull()) {
        restartInTurn(cluster, apache, znodes);
      }
      verifyContents(tools);
      cluster.stop(1);
      cluster.stopAll();
    }
  }

  private static void createAlterAndDeleteTopics(
      KafkaCluster cluster, ClusterTools tools, BrokerZnodes znodes) {
    create(cluster, "kept");
    create(cluster, "gone");
    produce(tools, cluster.port(0));
    tools.run(
        0,
        ApacheCliTool.CONFIGS,
        "--alter --entity-type topics --entity-name kept --add-config retention.ms=86400000");
    tools.run(
        1,
        ApacheCliTool.CONFIGS,
        "--alter --entity-type brokers --entity-name 1 --add-config log.cleaner.threads=2");
    assertTrue(
        znodes.read("/config/topics/kept").contains("\"retention.ms\":\"86400000\""),
        () -> znodes.read("/config/topics/kept"));
    EveryBroker.of(List.of(cluster.port(1)))
        .awaitConfig(
            new ConfigResource(ConfigResource.Type.BROKER, "1"), "log.cleaner.threads", "2");
    tools.run(0, ApacheCliTool.TOPICS, "--alter --topic kept --partitions 5");
    cluster.topics().awaitInSync("kept", 2, 5);
    tools.run(0, ApacheCliTool.TOPICS, "--delete --topic gone");
    znodes.awaitDeleted("/brokers/topics/gone");
    znodes.awaitDeleted("/admin/delete_topics/gone");
    znodes.awaitDeleted("/config/topics/gone");
  }

  private static void verifyControllerFailover(
      KafkaCluster cluster, KafkaServer apache, ClusterTools tools, BrokerZnodes znodes) {
    int killed = znodes.controller();
    int other = 1 - killed;
    cluster.kill(killed);
    znodes.awaitController(other);
    znodes.awaitRegistered(other);
    produce(tools, cluster.port(other));
    cluster.start(apache, killed);
    znodes.awaitRegistered(0, 1);
    cluster.topics().awaitInSync("kept", 2, 5);
    assertEquals(other, znodes.controller());
  }

  /**
   * Pauses the controller and checks that it loses its session. A paused process keeps its
   * ZooKeeper connection open, so only the session timeout detects the pause.
   */
  private static void verifyPausedControllerLosesSession(
      KafkaCluster cluster, BrokerZnodes znodes) {
    int paused = znodes.controller();
    int other = 1 - paused;
    String session = znodes.session(paused);
    TestServer broker = cluster.process(paused);
    long startNanos = System.nanoTime();
    broker.pause();
    try {
      znodes.awaitRegistered(other);
      Duration elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
      // The session must expire no sooner than two thirds of its timeout after the pause, because
      // the broker pings every third of the timeout. It may expire later than the timeout, because
      // ZooKeeper checks for expiry only once per tick.
      assertTrue(
          elapsed.compareTo(SESSION_TIMEOUT.multipliedBy(2).dividedBy(3)) > 0, elapsed::toString);
      assertTrue(
          elapsed.compareTo(SESSION_TIMEOUT.plus(Duration.ofSeconds(14))) < 0, elapsed::toString);
      znodes.awaitController(other);
    } finally {
      broker.resume();
    }
    znodes.awaitRegistered(0, 1);
    assertNotEquals(session, znodes.session(paused));
    cluster.topics().awaitInSync("kept", 2, 5);
    assertEquals(other, znodes.controller());
  }

  private static void restartInTurn(KafkaCluster cluster, KafkaServer apache, BrokerZnodes znodes) {
    for (int id : new int[] {0, 1}) {
      cluster.stop(id);
      znodes.awaitRegistered(1 - id);
      cluster.start(apache, id);
      znodes.awaitRegistered(0, 1);
      cluster.topics().awaitInSync("kept", 2, 5);
    }
  }

  private static void verifyContents(ClusterTools tools) {
    String consumed =
        tools.run(
            1,
            ApacheCliTool.CONSOLE_CONSUMER,
            "--topic kept --from-beginning --max-messages 6 --timeout-ms 20000");
    assertEquals(
        List.of("one", "one", "three", "three", "two", "two"), consumed.lines().sorted().toList());
    String topics = tools.run(0, ApacheCliTool.TOPICS, "--list");
    assertEquals(List.of("kept"), topics.lines().filter(topic -> !topic.startsWith("__")).toList());
  }

  private static void produce(ClusterTools tools, int port) {
    tools.run(
        ApacheCliTool.CONSOLE_PRODUCER,
        MESSAGES,
        "--broker-list 127.0.0.1:" + port + " --topic kept");
  }

  private static void create(KafkaCluster cluster, String topic) {
    KafkaTestSetupClient.createTopic(cluster.bootstrap(), new NewTopic(topic, 4, (short) 2));
    cluster.topics().awaitInSync(topic, 2, 4);
  }
}
