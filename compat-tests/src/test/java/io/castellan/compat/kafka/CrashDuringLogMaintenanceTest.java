package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.JavaCommandBuilder;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.RealProcesses;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.Await;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.TopicPartitionReplica;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Kills the broker with SIGKILL during compaction or a log directory move, at the moment when a
 * temporary file of that operation appears, while a producer writes to the log.
 */
@ExtendWith(ProcessLeakCheck.class)
@RealProcesses("SIGKILL")
class CrashDuringLogMaintenanceTest {
  private static final int ROUNDS = CompatibilityMatrix.isFull() ? 15 : 1;
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final String TOPIC = "t";

  private final int zooKeeperPort = FreePorts.free();
  private final int kafkaPort = FreePorts.free();
  private final String bootstrap = "127.0.0.1:" + kafkaPort;

  @TempDir Path directory;

  private TestServer start(String... lines) {
    return CastellanLauncher.combined(
        directory,
        zooKeeperPort,
        kafkaPort,
        List.of(lines),
        JavaCommandBuilder.LIGHTWEIGHT_OPTIONS);
  }

  /**
   * Kills the broker at two points of compaction: while the cleaner writes new segments, and while
   * it swaps them in for the old ones.
   */
  @Test
  void latestRecordOfEachKeySurvivesCrashDuringCompaction() throws Exception {
    String[] aggressiveCleanerConfig = {
      "log.cleaner.backoff.ms=1", "log.cleaner.min.cleanable.ratio=0"
    };
    Path log = directory.resolve("kafka/logs/" + TOPIC + "-0");
    TestServer server = start(aggressiveCleanerConfig);
    try {
      createTopic(Map.of("cleanup.policy", "compact", "segment.bytes", "50000"));
      try (AckedRecordDurabilityVerifier producers =
          new AckedRecordDurabilityVerifier(bootstrap, TOPIC, 1, 1_000)) {
        producers.throttle(Duration.ZERO);
        for (int round = 0; round < ROUNDS; round++) {
          for (String suffix : List.of(".cleaned", ".swap")) {
            producers.awaitMore(1);
            killWhenFileAppears(suffix, log, names(log), server);
            server = start(aggressiveCleanerConfig);
          }
        }
        producers.awaitMore(1_000);
        producers.stopAndVerify();
      }
    } finally {
      server.close();
    }
  }

  /**
   * Kills the broker at two points of a log directory move: while the future log is being copied,
   * and just after the future log has replaced the current log.
   */
  @Test
  void everyRecordSurvivesCrashDuringLogDirMove() throws Exception {
    Path a = Files.createDirectory(directory.resolve("a"));
    Path b = Files.createDirectory(directory.resolve("b"));
    String dirs = "log.dirs=" + a + "," + b;
    TestServer server = start(dirs);
    try {
      createTopic(Map.of("segment.bytes", "1000000"));
      try (AckedRecordDurabilityVerifier producers =
          new AckedRecordDurabilityVerifier(bootstrap, TOPIC, 1)) {
        producers.throttle(Duration.ZERO);
        producers.awaitMore(5_000);
        for (int round = 0; round < 2 * ROUNDS; round++) {
          Path from = Files.exists(a.resolve(TOPIC + "-0")) ? a : b;
          Path to = from.equals(a) ? b : a;
          try (Admin admin = admin()) {
            boolean copied = round % 2 == 1;
            Path watchedDir = copied ? from : to;
            Set<String> before = names(watchedDir);
            admin.alterReplicaLogDirs(
                Map.of(new TopicPartitionReplica(TOPIC, 0, 0), to.toString()));
            killWhenFileAppears(copied ? "-delete" : "-future", watchedDir, before, server);
            admin.close(Duration.ZERO);
          }
          server = start(dirs);
          awaitOneLog(a, b);
          producers.awaitMore(1);
        }
        producers.stopAndVerify();
      }
    } finally {
      server.close();
    }
  }

  /**
   * Waits until the partition's log exists in only one log directory. After a crash, the broker
   * resumes an interrupted move between directories or deletes the duplicate log.
   */
  private static void awaitOneLog(Path a, Path b) {
    Await.until(
        "one log in " + a + " and " + b,
        TIMEOUT,
        () ->
            Stream.of(a, b)
                    .flatMap(directory -> names(directory).stream())
                    .filter(name -> name.equals(TOPIC + "-0") || name.endsWith("-future"))
                    .count()
                == 1);
  }

  private void createTopic(Map<String, String> configs) throws Exception {
    try (Admin admin = admin()) {
      NewTopic topic = new NewTopic(TOPIC, 1, (short) 1).configs(configs);
      admin.createTopics(List.of(topic)).all().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }
  }

  private Admin admin() {
    return Admin.create(Map.of("bootstrap.servers", bootstrap));
  }

  /** Kills the server as soon as a new file with the given suffix appears. */
  private static void killWhenFileAppears(
      String suffix, Path directory, Set<String> before, TestServer server) {
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (names(directory).stream()
        .noneMatch(name -> name.endsWith(suffix) && !before.contains(name))) {
      assertTrue(
          System.nanoTime() < deadline,
          () -> "no new file ending in " + suffix + " in " + names(directory));
    }
    server.kill();
  }

  private static Set<String> names(Path directory) {
    String[] names = directory.toFile().list();
    return names == null ? Set.of() : Set.of(names);
  }
}
