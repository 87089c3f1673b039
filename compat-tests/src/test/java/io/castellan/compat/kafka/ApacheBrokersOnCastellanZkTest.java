package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CastellanProcessLauncher;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.ZooKeeperOnly;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.EveryBroker;
import io.castellan.testing.FreePorts;
import io.castellan.testing.RealTimers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.admin.NewTopic;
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

  @ParameterizedTest
  @EnumSource(
      value = ApacheRelease.class,
      names = {"KAFKA_2_7_2", "KAFKA_3_9_2"})
  void apacheBrokersSurviveControllerFailuresAndRestarts(
      ApacheRelease release, @TempDir Path directory) {
    CompatibilityMatrix.sample(release == ApacheRelease.KAFKA_3_9_2);
    int port = FreePorts.free();
    try (ServerProcess zooKeeper = CastellanProcessLauncher.zooKeeper(directory, port);
        TwoBrokerApacheKafkaCluster pair =
            new TwoBrokerApacheKafkaCluster(release, directory, "127.0.0.1:" + port)) {
      pair.start(0);
      pair.start(1);
      pair.awaitRegistered(0, 1);
      EveryBroker.of(pair.bootstrap()).awaitBrokers(2);
      createAlterAndDeleteTopics(pair);
      verifyControllerFailover(pair);
      verifyPausedControllerLosesSession(pair);
      verifyRollingRestart(pair);
      pair.broker(1).stop();
      pair.broker(0).stop();
      zooKeeper.stop();
    }
  }

  private static void createAlterAndDeleteTopics(TwoBrokerApacheKafkaCluster pair) {
    create(pair, "kept");
    create(pair, "gone");
    pair.runWithInput(0, ApacheCliTool.CONSOLE_PRODUCER, MESSAGES, "--topic kept");
    pair.run(
        0,
        ApacheCliTool.CONFIGS,
        "--alter --entity-type topics --entity-name kept --add-config retention.ms=86400000");
    pair.run(
        1,
        ApacheCliTool.CONFIGS,
        "--alter --entity-type brokers --entity-name 1 --add-config log.cleaner.threads=2");
    assertTrue(
        pair.znode("/config/topics/kept").contains("\"retention.ms\":\"86400000\""),
        () -> pair.znode("/config/topics/kept"));
    pair.awaitConfig(1, "log.cleaner.threads", "2");
    pair.run(0, ApacheCliTool.TOPICS, "--alter --topic kept --partitions 5");
    pair.awaitInSync("kept", 5);
    pair.run(0, ApacheCliTool.TOPICS, "--delete --topic gone");
    pair.awaitDeleted("/brokers/topics/gone");
    pair.awaitDeleted("/admin/delete_topics/gone");
    pair.awaitDeleted("/config/topics/gone");
  }

  private static void verifyControllerFailover(TwoBrokerApacheKafkaCluster pair) {
    int killed = pair.controller();
    int other = 1 - killed;
    pair.broker(killed).kill();
    pair.awaitController(other);
    pair.awaitRegistered(other);
    pair.runWithInput(other, ApacheCliTool.CONSOLE_PRODUCER, MESSAGES, "--topic kept");
    pair.start(killed);
    pair.awaitRegistered(0, 1);
    pair.awaitInSync("kept", 5);
    assertEquals(other, pair.controller());
  }

  /**
   * Pauses the controller and checks that it loses its session. A paused process keeps its
   * ZooKeeper connection open, so only the session timeout detects the pause.
   */
  private static void verifyPausedControllerLosesSession(TwoBrokerApacheKafkaCluster pair) {
    int paused = pair.controller();
    int other = 1 - paused;
    String session = pair.session(paused);
    ServerProcess broker = pair.broker(paused);
    long startNanos = System.nanoTime();
    broker.pause();
    try {
      pair.awaitRegistered(other);
      Duration elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
      // The session must expire no sooner than two thirds of its timeout after the pause, because
      // the broker pings every third of the timeout. It may expire later than the timeout, because
      // ZooKeeper checks for expiry only once per tick.
      assertTrue(
          elapsed.compareTo(
                  TwoBrokerApacheKafkaCluster.SESSION_TIMEOUT.multipliedBy(2).dividedBy(3))
              > 0,
          elapsed::toString);
      assertTrue(
          elapsed.compareTo(
                  TwoBrokerApacheKafkaCluster.SESSION_TIMEOUT.plus(Duration.ofSeconds(14)))
              < 0,
          elapsed::toString);
      pair.awaitController(other);
    } finally {
      broker.resume();
    }
    pair.awaitRegistered(0, 1);
    assertNotEquals(session, pair.session(paused));
    pair.awaitInSync("kept", 5);
    assertEquals(other, pair.controller());
  }

  private static void verifyRollingRestart(TwoBrokerApacheKafkaCluster pair) {
    for (int id : new int[] {0, 1}) {
      pair.broker(id).stop();
      pair.awaitRegistered(1 - id);
      pair.start(id);
      pair.awaitRegistered(0, 1);
      pair.awaitInSync("kept", 5);
    }
    String consumed =
        pair.run(
            1,
            ApacheCliTool.CONSOLE_CONSUMER,
            "--topic kept --from-beginning --max-messages 6 --timeout-ms 20000");
    assertEquals(
        List.of("one", "one", "three", "three", "two", "two"), consumed.lines().sorted().toList());
    String topics = pair.run(0, ApacheCliTool.TOPICS, "--list");
    assertEquals(List.of("kept"), topics.lines().filter(topic -> !topic.startsWith("__")).toList());
  }

  private static void create(TwoBrokerApacheKafkaCluster pair, String topic) {
    KafkaTestSetupClient.createTopic(pair.bootstrap(), new NewTopic(topic, 4, (short) 2));
    pair.awaitInSync(topic, 4);
  }
}
