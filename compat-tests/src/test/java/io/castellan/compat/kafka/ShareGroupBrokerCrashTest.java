package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.client.ShareConsumerFailoverVerifier;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.RealProcesses;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Kills the broker while a share group is consuming with read_committed. The group is configured to
 * skip records that are more than an hour old. No newer committed record may be lost, and no record
 * that a consumer accepted may be redelivered.
 */
@ExtendWith(ProcessLeakCheck.class)
@RealProcesses("SIGKILL")
class ShareGroupBrokerCrashTest {
  private static final String RECORDS = "3000";
  private final int zooKeeperPort = FreePorts.free();
  private final int port = FreePorts.free();

  @Test
  void shareGroupResumesAfterBrokerCrash(@TempDir Path directory) throws Exception {
    Path data = Files.createDirectory(directory.resolve("kafka"));
    try (TestServer zooKeeper =
            CastellanLauncher.zooKeeper(
                Files.createDirectory(directory.resolve("zookeeper")), zooKeeperPort);
        KafkaTestSetupClient testClient = new KafkaTestSetupClient(ApacheRelease.KAFKA_4_4_0);
        TestServer first = start(data)) {
      CompletableFuture<String> result =
          CompletableFuture.supplyAsync(
              () ->
                  testClient.run(
                      ShareConsumerFailoverVerifier.class,
                      "127.0.0.1:" + port,
                      "t",
                      "g",
                      RECORDS,
                      Long.toString(first.pid())),
              task -> new Thread(task, "members").start());
      Await.until("the client to kill the broker", Duration.ofMinutes(2), () -> !first.isAlive());
      first.awaitExit();
      first.kill();
      try (TestServer second = start(data)) {
        assertEquals("lost: []\ntwice: []\nunwanted: []\n", result.get());
        assertTrue(second.isAlive(), second::output);
        second.stop();
      }
      zooKeeper.stop();
    }
  }

  private TestServer start(Path data) {
    return CastellanLauncher.kafka(
        data,
        port,
        "127.0.0.1:" + zooKeeperPort,
        "share.coordinator.state.topic.replication.factor=1",
        "share.coordinator.state.topic.min.isr=1",
        "share.coordinator.state.topic.num.partitions=3");
  }
}
