package io.castellan.compat.kafka;

import static io.castellan.compat.harness.KafkaServer.CASTELLAN;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaCluster.Roles;
import io.castellan.compat.harness.KafkaServer;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.ZooKeeperOnly;
import io.castellan.testing.Await;
import io.castellan.testing.FullMatrix;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests transaction.version=2, which in ZooKeeper mode only Castellan brokers support. It cannot be
 * finalized while an Apache Kafka broker is in the cluster, and no Apache broker can join once it
 * is finalized. Runs only with {@code castellan.matrix=full}.
 */
@ExtendWith(ProcessLeakCheck.class)
@FullMatrix
@ZooKeeperOnly
class FinalizedFeatureCompatTest {
  private static final String FEATURE = "--feature transaction.version";

  static List<ApacheRelease> releases() {
    return List.of(ApacheRelease.KAFKA_2_7_2, ApacheRelease.KAFKA_3_4_1, ApacheRelease.KAFKA_3_9_2);
  }

  @ParameterizedTest
  @MethodSource("releases")
  void transactionVersion2CannotBeEnabledWhileApacheBrokerIsInCluster(
      ApacheRelease release, @TempDir Path directory) {
    // inter.broker.protocol.version must be that of the oldest broker in a mixed cluster
    List<String> config =
        List.of("zookeeper.session.timeout.ms=6000", "inter.broker.protocol.version=2.7");
    try (KafkaCluster cluster =
            KafkaCluster.withZooKeeper(directory, config, "minSessionTimeout=1000")
                .add(Roles.BROKER, 0, 1);
        ApacheCliToolRunner tools = new ApacheCliToolRunner(ApacheRelease.KAFKA_4_4_0)) {
      cluster.start(CASTELLAN, 0);
      cluster.start(KafkaServer.of(release), 1);
      String bootstrap = "127.0.0.1:" + cluster.port(0);
      CliToolResult rejected = features(tools, bootstrap, "upgrade " + FEATURE + "=2");
      assertEquals(1, rejected.exitCode(), rejected::toString);
      assertTrue(
          (rejected.out() + rejected.err()).contains("incompatible versions for the feature"),
          rejected::toString);

      cluster.stop(1);
      Await.until(
          "the feature upgrade to succeed without the Apache broker",
          Duration.ofSeconds(60),
          () -> features(tools, bootstrap, "upgrade " + FEATURE + "=2").exitCode() == 0);
      assertCannotStart(cluster, release);

      CliToolResult disabled = features(tools, bootstrap, "disable " + FEATURE);
      assertEquals(0, disabled.exitCode(), disabled::toString);
      cluster.start(KafkaServer.of(release), 1);
      cluster.stop(1);
      cluster.stopAll();
    }
  }

  /**
   * Asserts that an Apache Kafka broker exits with code 1 at startup. A 2.7 broker may first appear
   * to have started, because it opens its listener before it checks the finalized features.
   */
  private static void assertCannotStart(KafkaCluster cluster, ApacheRelease release) {
    try {
      cluster.start(KafkaServer.of(release), 1);
      assertEquals(1, cluster.process(1).awaitExit());
    } catch (IllegalStateException exited) {
      assertTrue(
          String.valueOf(exited.getMessage()).startsWith(release.id() + " ended with 1"),
          exited::toString);
    }
  }

  private static CliToolResult features(
      ApacheCliToolRunner tools, String bootstrap, String arguments) {
    return tools.run(
        ApacheCliTool.FEATURES,
        ("--bootstrap-server " + bootstrap + " " + arguments).split(" ", -1));
  }
}
