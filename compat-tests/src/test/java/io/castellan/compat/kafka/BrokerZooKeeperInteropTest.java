package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.CastellanProcessLauncher;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.ZooKeeperOnly;
import io.castellan.testing.FreePorts;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests an Apache Kafka broker on Castellan's ZooKeeper, and a Castellan broker on Apache
 * ZooKeeper.
 */
@ExtendWith(ProcessLeakCheck.class)
@ZooKeeperOnly
class BrokerZooKeeperInteropTest {
  private final int zooKeeperPort = FreePorts.free();
  private final int kafkaPort = FreePorts.free();
  private final String connect = "127.0.0.1:" + zooKeeperPort;

  @Test
  void apacheBrokerRunsOnCastellanZooKeeper(@TempDir Path directory) {
    try (ServerProcess zooKeeper = CastellanProcessLauncher.zooKeeper(directory, zooKeeperPort);
        ServerProcess broker =
            ApacheServerLauncher.kafka(ApacheRelease.KAFKA_3_4_1, directory, kafkaPort, connect)) {
      roundTrip(ApacheRelease.KAFKA_3_4_1);
      broker.stop();
      zooKeeper.stop();
    }
  }

  @Test
  void castellanBrokerRunsOnApacheZooKeeper(@TempDir Path directory) {
    try (ServerProcess zooKeeper =
            ApacheServerLauncher.zooKeeper(
                ApacheRelease.ZOOKEEPER_3_6_3, directory, zooKeeperPort);
        ServerProcess broker = CastellanProcessLauncher.kafka(directory, kafkaPort, connect)) {
      roundTrip(ApacheRelease.KAFKA_2_7_2);
      broker.stop();
      zooKeeper.stop();
    }
  }

  private void roundTrip(ApacheRelease release) {
    String bootstrap = "127.0.0.1:" + kafkaPort;
    try (ApacheCliToolRunner tools = new ApacheCliToolRunner(release)) {
      expectSuccess(
          tools.run(
              ApacheCliTool.TOPICS,
              "--bootstrap-server",
              bootstrap,
              "--create",
              "--topic",
              "t",
              "--partitions",
              "3"));
      expectSuccess(
          tools.runWithInput(
              ApacheCliTool.CONSOLE_PRODUCER,
              List.of("one", "two", "three"),
              "--broker-list",
              bootstrap,
              "--topic",
              "t"));
      CliToolResult consumed =
          tools.run(
              ApacheCliTool.CONSOLE_CONSUMER,
              "--bootstrap-server",
              bootstrap,
              "--topic",
              "t",
              "--group",
              "g",
              "--from-beginning",
              "--max-messages",
              "3",
              "--timeout-ms",
              "20000");
      expectSuccess(consumed);
      assertEquals(List.of("one", "three", "two"), consumed.lines().stream().sorted().toList());
    }
  }

  private static void expectSuccess(CliToolResult run) {
    assertEquals(0, run.exitCode(), run::toString);
  }
}
