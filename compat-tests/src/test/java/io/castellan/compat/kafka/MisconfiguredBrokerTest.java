package io.castellan.compat.kafka;

import static io.castellan.compat.harness.KafkaServer.CASTELLAN;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaCluster.Roles;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.RealProcesses;
import io.castellan.compat.harness.ZooKeeperOnly;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a broker with a duplicate broker.id, or with the data directory of another broker or
 * cluster, exits at startup without affecting the cluster.
 */
@ExtendWith(ProcessLeakCheck.class)
@ZooKeeperOnly
@RealProcesses("exit codes and the last words of a failed start")
class MisconfiguredBrokerTest {
  private static final List<String> BROKER_CONFIG = List.of("offsets.topic.num.partitions=1");

  @Test
  void misconfiguredBrokerExitsWithExplanation(@TempDir Path directory) throws IOException {
    try (KafkaCluster cluster =
            KafkaCluster.withZooKeeper(directory, BROKER_CONFIG).add(Roles.BROKER, 0, 1);
        ClusterTools tools = new ClusterTools(cluster, ApacheRelease.KAFKA_3_9_2)) {
      String connect = cluster.bootstrapControllers();
      cluster.start(CASTELLAN, 0);
      cluster.start(CASTELLAN, 1);
      cluster.topics().createFullyReplicated("t", 2);
      Path duplicateIdDirectory = Files.createDirectory(directory.resolve("stray"));
      assertStartupFails(
          "Cannot register broker ID 0: /brokers/ids/0 is held by ZooKeeper session 0x",
          () ->
              CastellanLauncher.kafka(
                  duplicateIdDirectory,
                  FreePorts.free(),
                  connect,
                  "broker.id=0",
                  // a short session timeout limits how long the new broker waits for the duplicate
                  // broker id to become free
                  "zookeeper.session.timeout.ms=4000"));

      cluster.stop(1);
      assertStartupFails(
          "cluster.id",
          () ->
              CastellanLauncher.kafka(
                  cluster.directory(1), cluster.port(1), connect + "/another", "broker.id=1"));
      assertStartupFails(
          "broker.id",
          () ->
              CastellanLauncher.kafka(
                  cluster.directory(1), cluster.port(1), connect, "broker.id=2"));
      cluster.start(CASTELLAN, 1);
      cluster.topics().awaitInSync("t", 2, 2);
      tools.run(1, ApacheCliTool.TOPICS, "--delete --topic t");
      cluster.stop(1);
      cluster.stopAll();
    }
  }

  private static void assertStartupFails(String expectedMessage, Runnable start) {
    String message =
        String.valueOf(assertThrows(IllegalStateException.class, start::run).getMessage());
    assertTrue(message.contains("castellan ended with 1"), message);
    assertTrue(message.contains(expectedMessage), message);
  }
}
