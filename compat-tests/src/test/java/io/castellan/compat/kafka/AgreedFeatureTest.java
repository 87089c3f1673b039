package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.CastellanProcess;
import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Matrix;
import io.castellan.compat.harness.Ports;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.StockTool;
import io.castellan.compat.harness.ToolRun;
import io.castellan.compat.harness.ToolRunner;
import io.castellan.compat.harness.Waiting;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests transaction.version=2, which in ZooKeeper mode only Castellan brokers support. It cannot be
 * finalized while an Apache Kafka broker is in the cluster, and no Apache broker can join once it
 * is finalized. Runs only in the full matrix.
 */
@ExtendWith(LeakCheck.class)
@EnabledIf("isFullMatrix")
class AgreedFeatureTest {
  private static final String FEATURE = "--feature transaction.version";

  static List<StockRelease> releases() {
    return List.of(StockRelease.KAFKA_2_7_2, StockRelease.KAFKA_3_4_1, StockRelease.KAFKA_3_9_2);
  }

  static boolean isAsked() {
    return Matrix.isFull();
  }

  @ParameterizedTest
  @MethodSource("releases")
  void transactionVersion2IsIncompatibleWithApacheBrokers(
      StockRelease release, @TempDir Path directory) {
    int port = Ports.free();
    try (ServerProcess zooKeeper =
            CastellanProcess.zooKeeper(directory, port, "minSessionTimeout=1000");
        MixedCluster cluster =
            new MixedCluster(
                directory,
                "127.0.0.1:" + port,
                List.of( // a mixed cluster uses the oldest broker's protocol
                    "zookeeper.session.timeout.ms=6000", "inter.broker.protocol.version=2.7"),
                release);
        ToolRunner tools = new ToolRunner(StockRelease.KAFKA_4_4_0)) {
      ServerProcess ours = cluster.startOurs(0);
      ServerProcess stock = cluster.startStock(1, release);
      String bootstrap = "127.0.0.1:" + cluster.port(0);
      ToolRun refused = features(tools, bootstrap, "upgrade " + FEATURE + "=2");
      assertEquals(1, refused.exitCode(), refused::toString);
      assertTrue(
          (refused.out() + refused.err()).contains("incompatible versions for the feature"),
          refused::toString);

      stock.stop();
      Waiting.until(
          "the feature upgrade to succeed without the Apache broker",
          Duration.ofSeconds(60),
          () -> features(tools, bootstrap, "upgrade " + FEATURE + "=2").exitCode() == 0);
      assertCannotStart(cluster, release);

      ToolRun disabled = features(tools, bootstrap, "disable " + FEATURE);
      assertEquals(0, disabled.exitCode(), disabled::toString);
      cluster.startStock(1, release).stop();
      ours.stop();
      zooKeeper.stop();
    }
  }

  /**
   * Asserts that an Apache broker exits with code 1. A 2.7 broker briefly listens before it checks
   * the finalized features.
   */
  private static void assertCannotStart(MixedCluster cluster, StockRelease release) {
    try {
      assertEquals(1, cluster.startStock(1, release).awaitExit());
    } catch (IllegalStateException ended) {
      assertTrue(
          String.valueOf(ended.getMessage()).startsWith(release.id() + " ended with 1"),
          ended::toString);
    }
  }

  private static ToolRun features(ToolRunner tools, String bootstrap, String words) {
    return tools.run(
        StockTool.FEATURES, ("--bootstrap-server " + bootstrap + " " + words).split(" ", -1));
  }
}
