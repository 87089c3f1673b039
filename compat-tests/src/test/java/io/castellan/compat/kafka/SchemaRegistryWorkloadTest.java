package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.client.SchemaRegistryLikeClient;
import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.ApacheServerLauncher;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.JavaCommandBuilder;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import io.castellan.testing.FullMatrix;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests an application that uses Kafka the way a schema registry does. A compacted partition is its
 * only store, and a group with a custom protocol elects the one instance that may write. The test
 * kills the writer and the broker, and replaces a writer that is still running. No written entry
 * may be lost. Runs only with {@code castellan.matrix=full}.
 */
@ExtendWith(ProcessLeakCheck.class)
@FullMatrix
class SchemaRegistryWorkloadTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int ENTRIES = 40;

  /** Broker config for small segments that are compacted immediately. */
  private static final List<String> BROKER_CONFIG =
      List.of(
          "log.segment.bytes=2000",
          "log.cleaner.min.cleanable.ratio=0",
          "log.cleaner.backoff.ms=100");

  private final int zooKeeperPort = FreePorts.free();
  private final int kafkaPort = FreePorts.free();
  private final String bootstrap = "127.0.0.1:" + kafkaPort;
  private final List<TestServer> writers = new ArrayList<>();

  @TempDir Path directory;

  @Test
  void schemaRegistryWorkloadLosesNoRecordWhenWriterOrBrokerIsKilled() throws Exception {
    TestServer server = startServer();
    try (KafkaTestSetupClient testClient = new KafkaTestSetupClient(ApacheRelease.KAFKA_4_4_0)) {
      KafkaTestSetupClient.createTopic(
          bootstrap,
          new NewTopic("register", 1, (short) 1).configs(Map.of("cleanup.policy", "compact")));
      TestServer first = startWriter("a", 0);
      startWriter("b", 1);
      awaitEntries(0);
      first.kill();
      awaitEntries(1);
      server.kill();
      server = startServer();
      awaitEntries(1);
      // Restart client "a". It becomes the schema registry's only writer again, because the group
      // elects the member whose name sorts first.
      startWriter("a", 2);
      awaitEntries(2);
      String groups =
          testClient.run(ApacheCliTool.GROUPS, bootstrap, "--list").replaceAll("\\s+", " ");
      assertTrue(groups.contains(" keepers Classic sr "), groups);
      writers.forEach(TestServer::kill);
      Map<String, Integer> written = new HashMap<>();
      for (int writer = 0; writer < writers.size(); writer++) {
        entries(writer).forEach(entry -> mergeEntry(written, entry.substring("entered ".length())));
      }
      int highestNumber = written.values().stream().max(Integer::compare).orElse(0);
      Await.until(
          "most entries to be compacted",
          TIMEOUT,
          () -> stored(testClient).size() < highestNumber / 2);
      Map<String, Integer> stored = new HashMap<>();
      stored(testClient).forEach(entry -> mergeEntry(stored, entry));
      written.forEach((subject, number) ->
          assertTrue(
              stored.getOrDefault(subject, -1) >= number,
              () -> subject + " " + number + " is lost: " + stored));
    } finally {
      writers.forEach(TestServer::kill);
      server.close();
    }
  }

  /**
   * Parses a schema registry entry of the form {@code subject number}, and keeps the highest number
   * for each subject in the map. Numbers only increase, so the highest is the latest.
   */
  private static void mergeEntry(Map<String, Integer> latestBySubject, String entry) {
    String[] fields = entry.split(" ", 2);
    latestBySubject.merge(fields[0], Integer.parseInt(fields[1]), Math::max);
  }

  private List<String> stored(KafkaTestSetupClient testClient) {
    return testClient.values(bootstrap, "register").getOrDefault(0, List.of());
  }

  private TestServer startServer() {
    return CastellanLauncher.combined(
        directory, zooKeeperPort, kafkaPort, BROKER_CONFIG, JavaCommandBuilder.LIGHTWEIGHT_OPTIONS);
  }

  private TestServer startWriter(String name, int number) throws IOException {
    TestServer writer =
        ApacheServerLauncher.startProgram(
            ApacheRelease.KAFKA_4_4_0,
            SchemaRegistryLikeClient.class,
            List.of(bootstrap, "register", "keepers", name, journal(number).toString()),
            Files.createDirectory(journal(number).resolveSibling("")));
    writers.add(writer);
    return writer;
  }

  private Path journal(int writer) {
    return directory.resolve("keeper-" + writer).resolve("journal");
  }

  private List<String> entries(int writer) {
    try {
      return Files.exists(journal(writer)) ? Files.readAllLines(journal(writer)) : List.of();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void awaitEntries(int writer) {
    int before = entries(writer).size();
    Await.until(
        "writer " + writer + " to write more entries",
        TIMEOUT,
        () -> !writers.get(writer).isAlive() || entries(writer).size() >= before + ENTRIES);
    assertTrue(writers.get(writer).isAlive(), writers.get(writer)::output);
  }
}
