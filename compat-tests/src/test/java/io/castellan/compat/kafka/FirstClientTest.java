package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.CastellanProcess;
import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Ports;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.Waiting;
import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.Metadata;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a restarting broker returns all topics and leaders from the moment that its port
 * accepts connections. Clients fail their queued records if a topic is reported as unknown.
 */
@ExtendWith(LeakCheck.class)
class FirstClientTest {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final int PARTITIONS = 100;

  private final int zooKeeperPort = Ports.free();
  private final int otherPort = Ports.free();
  private final int port = Ports.free();
  @TempDir private Path directory;

  /**
   * Starts a broker. The first one becomes the controller, from which the second must get its
   * metadata.
   */
  private ServerProcess start(int id, int port) {
    return CastellanProcess.kafka(
        directory.resolve("broker-" + id),
        port,
        "127.0.0.1:" + zooKeeperPort,
        "broker.id=" + id,
        "zookeeper.session.timeout.ms=6000");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void firstMetadataResponseListsAllLeaders(boolean killed) throws Exception {
    for (String part : List.of("zookeeper", "broker-0", "broker-1")) {
      Files.createDirectory(directory.resolve(part));
    }
    try (ServerProcess zooKeeper =
            CastellanProcess.zooKeeper(directory.resolve("zookeeper"), zooKeeperPort);
        ServerProcess controller = start(0, otherPort)) {
      try (MessageSession session = new MessageSession(otherPort)) {
        FreshTopics.create(session, Map.of("t", Map.of()), PARTITIONS);
      }
      try (ServerProcess first = start(1, port)) {
        if (killed) {
          first.kill();
        }
      }
      CompletableFuture<String> told = CompletableFuture.supplyAsync(this::askAtOnce);
      try (ServerProcess second = start(1, port)) {
        assertEquals("error 0, led " + PARTITIONS, told.join(), second::output);
      }
      assertTrue(controller.isAlive() && zooKeeper.isAlive());
    }
  }

  /**
   * Sends Metadata as the very first request, as soon as the port is open, so that the broker gets
   * no extra time.
   */
  private String askAtOnce() {
    String[] told = new String[1];
    Waiting.until(
        "the broker's port to open",
        LIMIT,
        () -> {
          try (MessageSession session = new MessageSession(port)) {
            told[0] = leaders(session);
          }
          return true;
        });
    return told[0];
  }

  private static String leaders(MessageSession session) throws IOException {
    Metadata.Response answer =
        session.ask(
            ApiKey.METADATA,
            9,
            new Metadata.Request(
                List.of(new Metadata.Request.Topic(Uuid.ZERO, "t")), false, false, false),
            Metadata.Response.class);
    if (answer == null) {
      return "closed";
    }
    Metadata.Response.Topic topic = answer.topics().get(0);
    long led = topic.partitions().stream().filter(one -> one.leaderId() >= 0).count();
    return "error " + topic.errorCode() + ", led " + led;
  }
}
