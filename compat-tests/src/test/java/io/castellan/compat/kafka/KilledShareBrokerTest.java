package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.client.ShareUntilKilled;
import io.castellan.compat.harness.CastellanProcess;
import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Ports;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.StockRelease;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Kills the broker while a share group reads committed records, starting from one hour ago. No
 * accepted record may be redelivered and no record may be lost.
 */
@ExtendWith(LeakCheck.class)
class KilledShareBrokerTest {
  private static final String RECORDS = "3000";
  private final int zooKeeperPort = Ports.free();
  private final int port = Ports.free();

  @Test
  void shareGroupResumesAfterBrokerCrash(@TempDir Path directory) throws Exception {
    Path data = Files.createDirectory(directory.resolve("kafka"));
    try (ServerProcess zooKeeper =
            CastellanProcess.zooKeeper(
                Files.createDirectory(directory.resolve("zookeeper")), zooKeeperPort);
        Clerk clerk = new Clerk(StockRelease.KAFKA_4_4_0);
        ServerProcess first = start(data)) {
      CompletableFuture<String> told =
          CompletableFuture.supplyAsync(
              () ->
                  clerk.run(
                      ShareUntilKilled.class,
                      "127.0.0.1:" + port,
                      "t",
                      "g",
                      RECORDS,
                      Long.toString(first.pid())),
              task -> new Thread(task, "members").start());
      first.awaitExit();
      first.kill();
      try (ServerProcess second = start(data)) {
        assertEquals("lost: []\ntwice: []\nunwanted: []\n", told.get());
        assertTrue(second.isAlive(), second::output);
        second.stop();
      }
      zooKeeper.stop();
    }
  }

  private ServerProcess start(Path data) {
    return CastellanProcess.kafka(
        data,
        port,
        "127.0.0.1:" + zooKeeperPort,
        "share.coordinator.state.topic.replication.factor=1",
        "share.coordinator.state.topic.min.isr=1",
        "share.coordinator.state.topic.num.partitions=3");
  }
}
