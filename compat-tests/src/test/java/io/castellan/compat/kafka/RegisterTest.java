package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.client.KeepRegister;
import io.castellan.compat.harness.CastellanProcess;
import io.castellan.compat.harness.Jvm;
import io.castellan.compat.harness.LeakCheck;
import io.castellan.compat.harness.Matrix;
import io.castellan.compat.harness.Ports;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.compat.harness.StockRelease;
import io.castellan.compat.harness.StockServers;
import io.castellan.compat.harness.StockTool;
import io.castellan.compat.harness.Waiting;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests applications that use Kafka as a schema registry does: a compacted partition is the only
 * store, and a group with a custom protocol elects the writer. The writer and the broker are killed
 * and a live writer is replaced, and no written entry may be lost. Runs only in the full matrix.
 */
@ExtendWith(LeakCheck.class)
@EnabledIf("isFullMatrix")
class RegisterTest {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final int ENTRIES = 40;

  /** Broker config for small segments that are compacted immediately. */
  private static final List<String> LINES =
      List.of(
          "log.segment.bytes=2000",
          "log.cleaner.min.cleanable.ratio=0",
          "log.cleaner.backoff.ms=100");

  private final int zooKeeperPort = Ports.free();
  private final int kafkaPort = Ports.free();
  private final String bootstrap = "127.0.0.1:" + kafkaPort;
  private final List<ServerProcess> keepers = new ArrayList<>();

  @TempDir Path directory;

  static boolean isAsked() {
    return Matrix.isFull();
  }

  @Test
  void noEntryIsLostAcrossWriterAndBrokerFailures() throws Exception {
    ServerProcess server = startServer();
    try (Clerk clerk = new Clerk(StockRelease.KAFKA_4_4_0)) {
      clerk.createTopic(bootstrap, "register", 1, "--config cleanup.policy=compact");
      ServerProcess first = startKeeper("a", 0);
      startKeeper("b", 1);
      awaitEntries(0);
      first.kill();
      awaitEntries(1);
      server.kill();
      server = startServer();
      awaitEntries(1);
      startKeeper("a", 2); // the preferred writer
      awaitEntries(2);
      String groups = clerk.run(StockTool.GROUPS, bootstrap, "--list").replaceAll("\\s+", " ");
      assertTrue(groups.contains(" keepers Classic sr "), groups);
      keepers.forEach(ServerProcess::kill);
      Map<String, Integer> entered = new HashMap<>();
      for (int keeper = 0; keeper < keepers.size(); keeper++) {
        entries(keeper).forEach(entry -> take(entered, entry.substring("entered ".length())));
      }
      int all = entered.values().stream().max(Integer::compare).orElse(0);
      Waiting.until("most entries to be compacted", LIMIT, () -> stored(clerk).size() < all / 2);
      Map<String, Integer> kept = new HashMap<>();
      stored(clerk).forEach(entry -> take(kept, entry));
      entered.forEach(
          (subject, number) ->
              assertTrue(
                  kept.getOrDefault(subject, -1) >= number,
                  () -> subject + " " + number + " is lost: " + kept));
    } finally {
      keepers.forEach(ServerProcess::kill);
      server.close();
    }
  }

  /** Merges an entry into the map. A subject's latest number is its largest. */
  private static void take(Map<String, Integer> register, String entry) {
    String[] words = entry.split(" ", 2);
    register.merge(words[0], Integer.parseInt(words[1]), Math::max);
  }

  private List<String> stored(Clerk clerk) {
    return clerk.values(bootstrap, "register").getOrDefault(0, List.of());
  }

  private ServerProcess startServer() {
    return CastellanProcess.both(directory, zooKeeperPort, kafkaPort, LINES, Jvm.LIGHT);
  }

  private ServerProcess startKeeper(String name, int number) throws IOException {
    ServerProcess keeper =
        StockServers.program(
            StockRelease.KAFKA_4_4_0,
            KeepRegister.class,
            List.of(bootstrap, "register", "keepers", name, journal(number).toString()),
            Files.createDirectory(journal(number).resolveSibling("")));
    keepers.add(keeper);
    return keeper;
  }

  private Path journal(int keeper) {
    return directory.resolve("keeper-" + keeper).resolve("journal");
  }

  private List<String> entries(int keeper) {
    try {
      return Files.exists(journal(keeper)) ? Files.readAllLines(journal(keeper)) : List.of();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void awaitEntries(int keeper) {
    int before = entries(keeper).size();
    Waiting.until(
        "writer " + keeper + " to write more entries",
        LIMIT,
        () -> !keepers.get(keeper).isAlive() || entries(keeper).size() >= before + ENTRIES);
    assertTrue(keepers.get(keeper).isAlive(), keepers.get(keeper)::output);
  }
}
