package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CastellanProcessLauncher;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.ServerProcess;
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
class MisconfiguredBrokerTest {
  private static final List<String> BROKER_CONFIG = List.of("offsets.topic.num.partitions=1");

  @Test
  void misconfiguredBrokerExitsWithExplanation(@TempDir Path directory) throws IOException {
    int port = FreePorts.free();
    String connect = "127.0.0.1:" + port;
    try (ServerProcess zooKeeper = CastellanProcessLauncher.zooKeeper(directory, port);
        MixedApacheCastellanKafkaCluster cluster =
            new MixedApacheCastellanKafkaCluster(
                directory, connect, BROKER_CONFIG, ApacheRelease.KAFKA_3_9_2)) {
      cluster.startCastellan(0);
      cluster.startCastellan(1);
      cluster.createFullyReplicatedTopic("t", 2);
      Path duplicateIdDirectory = Files.createDirectory(directory.resolve("stray"));
      assertStartupFails(
          "Cannot register broker ID 0: /brokers/ids/0 is held by ZooKeeper session 0x",
          () ->
              CastellanProcessLauncher.kafka(
                  duplicateIdDirectory,
                  FreePorts.free(),
                  connect,
                  "broker.id=0",
                  // a short session timeout limits how long the new broker waits for the duplicate
                  // broker id to become free
                  "zookeeper.session.timeout.ms=4000"));

      cluster.broker(1).stop();
      assertStartupFails(
          "cluster.id",
          () ->
              CastellanProcessLauncher.kafka(
                  cluster.directory(1), cluster.port(1), connect + "/another", "broker.id=1"));
      assertStartupFails(
          "broker.id",
          () ->
              CastellanProcessLauncher.kafka(
                  cluster.directory(1), cluster.port(1), connect, "broker.id=2"));
      cluster.startCastellan(1);
      cluster.awaitInSync("t", 2, 2);
      cluster.run(1, ApacheCliTool.TOPICS, "--delete --topic t");
      cluster.broker(1).stop();
      cluster.broker(0).stop();
      zooKeeper.stop();
    }
  }

  private static void assertStartupFails(String expectedMessage, Runnable start) {
    String message =
        String.valueOf(assertThrows(IllegalStateException.class, start::run).getMessage());
    assertTrue(message.contains("castellan ended with 1"), message);
    assertTrue(message.contains(expectedMessage), message);
  }
}
