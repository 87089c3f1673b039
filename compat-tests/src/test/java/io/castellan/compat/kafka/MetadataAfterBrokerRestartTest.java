package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.TestServer;
import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Metadata;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that a restarting broker returns all topics and leaders from the moment that its port
 * accepts connections. Clients fail their queued records if a topic is reported as unknown.
 */
@ExtendWith(ProcessLeakCheck.class)
class MetadataAfterBrokerRestartTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int PARTITIONS = 100;

  private final int zooKeeperPort = FreePorts.free();
  private final int controllerPort = FreePorts.free();
  private final int port = FreePorts.free();
  @TempDir private Path directory;

  /**
   * Starts a broker. The broker that starts first becomes the controller, so the second broker
   * depends on it for metadata.
   */
  private TestServer start(int id, int port) {
    return CastellanLauncher.kafka(
        directory.resolve("broker-" + id),
        port,
        "127.0.0.1:" + zooKeeperPort,
        "broker.id=" + id,
        "zookeeper.session.timeout.ms=6000");
  }

  @Test
  void firstMetadataResponseListsAllLeaders() throws Exception {
    for (String name : List.of("zookeeper", "broker-0", "broker-1")) {
      Files.createDirectory(directory.resolve(name));
    }
    try (TestServer zooKeeper =
            CastellanLauncher.zooKeeper(directory.resolve("zookeeper"), zooKeeperPort);
        TestServer controller = start(0, controllerPort)) {
      try (RawKafkaConnection connection = new RawKafkaConnection(controllerPort)) {
        RawProtocolTopicCreator.create(connection, Map.of("t", Map.of()), PARTITIONS);
      }
      start(1, port).stop();
      for (String ending : List.of("a clean stop", "a kill")) {
        CompletableFuture<String> result =
            CompletableFuture.supplyAsync(this::fetchMetadataOnceListening);
        try (TestServer restarted = start(1, port)) {
          assertEquals(
              "error 0, led " + PARTITIONS,
              result.join(),
              () -> "after " + ending + "\n" + restarted.output());
          if (ending.equals("a clean stop")) {
            restarted.checkLog();
            restarted.kill();
          }
        }
      }
      assertTrue(controller.isAlive() && zooKeeper.isAlive());
    }
  }

  /**
   * Sends a Metadata request as soon as the broker's port accepts connections. No other request
   * precedes it, so the broker has no extra time to load its metadata.
   */
  private String fetchMetadataOnceListening() {
    String[] result = new String[1];
    Await.until(
        "the broker's port to open",
        TIMEOUT,
        () -> {
          try (RawKafkaConnection connection = new RawKafkaConnection(port)) {
            result[0] = leaders(connection);
          }
          return true;
        });
    return result[0];
  }

  private static String leaders(RawKafkaConnection connection) throws IOException {
    Metadata.Response response =
        connection.sendAndReceive(
            ApiKey.METADATA,
            9,
            new Metadata.Request(
                List.of(new Metadata.Request.Topic(Uuid.ZERO, "t")), false, false, false),
            Metadata.Response.class);
    if (response == null) {
      return "closed";
    }
    Metadata.Response.Topic topic = response.topics().get(0);
    long partitionsWithLeader =
        topic.partitions().stream().filter(partition -> partition.leaderId() >= 0).count();
    return "error " + topic.errorCode() + ", led " + partitionsWithLeader;
  }
}
