package io.castellan.compat.kafka;

import static io.castellan.compat.harness.KafkaServer.APACHE_4_4;
import static io.castellan.compat.harness.KafkaServer.CASTELLAN;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaCluster.Roles;
import io.castellan.compat.harness.KafkaCluster.Voters;
import io.castellan.compat.harness.KafkaServer;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.RealProcesses;
import io.castellan.testing.Await;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.RealTimers;
import java.io.IOException;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Changes the voters of quorums that mix Castellan and Apache Kafka, with Apache's tools. */
@ExtendWith(ProcessLeakCheck.class)
class KraftQuorumCompatTest {
  private static final ApacheCliToolRunner TOOLS =
      new ApacheCliToolRunner(ApacheRelease.TOOLS_4_4_0).withSharedClassLoader();
  private static final Duration TIMEOUT = Duration.ofSeconds(90);
  private static final int BROKER = 9;

  /** Enough for a snapshot of more than 1 MiB, which is fetched in several parts. */
  private static final int QUOTAS = 600;

  @AfterAll
  static void stopTools() {
    TOOLS.close();
  }

  @ParameterizedTest(name = "{0} is replaced by {1}")
  @CsvSource({
    "CASTELLAN, APACHE_4_4, 4.4",
    "APACHE_4_4, CASTELLAN, 4.4",
    "CASTELLAN, APACHE_3_9, 3.9",
    "APACHE_3_9, CASTELLAN, 3.9"
  })
  void aNewControllerFetchesASnapshotIsAddedAndTakesOver(
      KafkaServer first, KafkaServer second, String release, @TempDir Path directory)
      throws Exception {
    CompatibilityMatrix.sample(release.equals("4.4"));
    List<String> config = new ArrayList<>(KafkaCluster.LIGHTWEIGHT_CONFIG);
    config.add("metadata.log.max.record.bytes.between.snapshots=1100000");
    try (KafkaCluster cluster =
        KafkaCluster.kraft(directory, Voters.DYNAMIC, config)
            .add(Roles.CONTROLLER, 1)
            .add(Roles.BROKER, BROKER)) {
      // Writing a config settles the initial voters.
      cluster.writeConfig(1);
      cluster.add(Roles.CONTROLLER, 2);
      for (int id : List.of(1, 2, BROKER)) {
        cluster.configure(
            id, "controller.quorum.bootstrap.servers=" + cluster.bootstrapControllers());
      }
      cluster.format(first, "--release-version=" + release);
      cluster.start(first, 1);
      cluster.start(CASTELLAN, BROKER);
      try (Admin admin = cluster.admin()) {
        admin
            .alterClientQuotas(
                IntStream.range(0, QUOTAS).mapToObj(KraftQuorumCompatTest::quota).toList())
            .all()
            .get();
      }
      Await.until("the leader's snapshot", TIMEOUT, () -> !snapshots(cluster, 1).isEmpty());

      cluster.start(second, 2);
      cluster.quorum().awaitCaughtUp();
      Path snapshot = snapshots(cluster, 1).get(0);
      assertEquals(-1, Files.mismatch(snapshot, log(cluster, 2).resolve(snapshot.getFileName())));
      assertFalse(Files.exists(log(cluster, 2).resolve("00000000000000000000.log")));
      assertEquals(List.of("1 Leader", "2 Observer", "9 Observer"), replication(cluster));

      assertSucceeds(addController(cluster, 2));
      assertEquals(List.of("1 Leader", "2 Follower", "9 Observer"), replication(cluster));
      assertFails(addController(cluster, 2), "DuplicateVoterException");
      assertFails(removeController(cluster, 2, directoryId(cluster, 1)), "VoterNotFoundException");
      String status =
          assertSucceeds(
              TOOLS.run(
                  ApacheCliTool.METADATA_QUORUM,
                  "--bootstrap-controller",
                  controller(cluster, 2),
                  "describe",
                  "--status"));
      assertTrue(
          status.contains(
              "{\"id\": 2, \"directoryId\": \"%s\", \"endpoints\": [\"CONTROLLER://%s\"]}"
                  .formatted(directoryId(cluster, 2), controller(cluster, 2))),
          status);

      assertSucceeds(removeController(cluster, 1, directoryId(cluster, 1)));
      Await.until("the new controller to lead", TIMEOUT, () -> cluster.quorum().leader() == 2);
      cluster.quorum().awaitCaughtUp();
      assertEquals(List.of("1 Observer", "2 Leader", "9 Observer"), replication(cluster));

      // A broker without a copy of the log can now get the quotas only from the new controller.
      cluster.stop(BROKER);
      cluster.stop(1);
      Files.move(log(cluster, BROKER), directory.resolve("discarded"));

      cluster.start(CASTELLAN, BROKER);
      try (Admin admin = cluster.admin()) {
        assertEquals(
            QUOTAS, admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get().size());
      }
      cluster.stopAll();
    }
  }

  @ParameterizedTest(name = "led by {0}, followed by {1}")
  @CsvSource({"CASTELLAN, APACHE_4_4", "APACHE_4_4, CASTELLAN"})
  @RealTimers
  @RealProcesses("SIGSTOP")
  void staticVotersBecomeDynamic(
      KafkaServer leader, KafkaServer follower, @TempDir Path directory) {
    CompatibilityMatrix.sample(leader == CASTELLAN);
    try (KafkaCluster cluster =
        KafkaCluster.kraft(directory, Voters.STATIC, KafkaCluster.LIGHTWEIGHT_CONFIG)
            .add(Roles.CONTROLLER, 1, 2, 3)) {
      cluster.format(APACHE_4_4);
      cluster.start(leader, 1, 2);
      cluster.start(follower, 3);
      if (cluster.quorum().leader() == 3) {
        cluster.quorum().makeLeader(1);
      }
      cluster.quorum().awaitCaughtUp();
      // The leader refuses until each voter has reported its directory.
      Await.until(
          "the upgrade",
          TIMEOUT,
          () ->
              TOOLS
                      .run(
                          ApacheCliTool.FEATURES,
                          "--bootstrap-controller",
                          cluster.bootstrapControllers(),
                          "upgrade",
                          "--feature",
                          "kraft.version=1")
                      .exitCode()
                  == 0);
      List<String> directories =
          List.of(directoryId(cluster, 1), directoryId(cluster, 2), directoryId(cluster, 3));
      // Apache's leader may respond before it has appended the new voter set.
      Await.eventually(() -> assertEquals(directories, voterDirectories(cluster)));
      cluster.quorum().makeLeader(3);
      assertEquals(directories, voterDirectories(cluster));
      cluster.stopAll();
    }
  }

  @Test
  @RealTimers
  @RealProcesses("SIGSTOP")
  void controllersJoinByThemselvesUnderEitherLeader(@TempDir Path directory) {
    List<String> config = List.of("controller.quorum.auto.join.enable=true");
    try (KafkaCluster cluster =
        KafkaCluster.kraft(directory, Voters.DYNAMIC, config).add(Roles.CONTROLLER, 1)) {
      cluster.format(CASTELLAN);
      cluster.start(CASTELLAN, 1);
      cluster.add(Roles.CONTROLLER, 2, 3, 4).format(CASTELLAN);
      cluster.start(APACHE_4_4, 2);
      cluster.start(CASTELLAN, 3);
      Await.until(
          "three voters", TIMEOUT, () -> cluster.quorum().describe().currentVoters().size() == 3);
      cluster.quorum().makeLeader(2);
      cluster.start(CASTELLAN, 4);
      Await.until(
          "four voters", TIMEOUT, () -> cluster.quorum().describe().currentVoters().size() == 4);
      cluster.stopAll();
    }
  }

  private static ClientQuotaAlteration quota(int index) {
    return new ClientQuotaAlteration(
        new ClientQuotaEntity(Map.of(ClientQuotaEntity.CLIENT_ID, "c".repeat(2000) + index)),
        List.of(new ClientQuotaAlteration.Op("producer_byte_rate", 1e6)));
  }

  /** Returns the id and status columns of {@code describe --replication}, asked of the broker. */
  private static List<String> replication(KafkaCluster cluster) {
    return assertSucceeds(quorumTool(cluster, "describe", "--replication"))
        .lines()
        .skip(1)
        .map(line -> line.trim().replaceAll("\\s.*\\s", " "))
        .sorted()
        .toList();
  }

  private static CliToolResult addController(KafkaCluster cluster, int id) {
    return quorumTool(
        cluster, "--command-config", cluster.writeConfig(id).toString(), "add-controller");
  }

  private static CliToolResult removeController(KafkaCluster cluster, int id, String directoryId) {
    return quorumTool(
        cluster,
        "remove-controller",
        "--controller-id=" + id,
        "--controller-directory-id=" + directoryId);
  }

  private static CliToolResult quorumTool(KafkaCluster cluster, String... arguments) {
    return TOOLS.run(
        ApacheCliTool.METADATA_QUORUM,
        Stream.concat(Stream.of("--bootstrap-server", cluster.bootstrap()), Stream.of(arguments))
            .toArray(String[]::new));
  }

  private static String assertSucceeds(CliToolResult result) {
    assertEquals(0, result.exitCode(), result::toString);
    return result.out();
  }

  private static void assertFails(CliToolResult result, String exception) {
    assertNotEquals(0, result.exitCode(), result::toString);
    assertTrue(result.err().contains(exception), result::toString);
  }

  private static List<String> voterDirectories(KafkaCluster cluster) {
    return cluster.quorum().describe().currentVoters().stream()
        .sorted(Comparator.comparingInt(voter -> voter.replicaId()))
        .map(voter -> voter.replicaDirectoryId().toString())
        .toList();
  }

  private static String directoryId(KafkaCluster cluster, int id) {
    try (Reader file =
        Files.newBufferedReader(cluster.directory(id).resolve("logs/meta.properties"))) {
      Properties properties = new Properties();
      properties.load(file);
      return properties.getProperty("directory.id", "");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the snapshots other than the one that formatting wrote. */
  private static List<Path> snapshots(KafkaCluster cluster, int id) throws IOException {
    try (Stream<Path> files = Files.list(log(cluster, id))) {
      return files
          .filter(file -> file.toString().endsWith(".checkpoint"))
          .filter(file -> !file.toString().endsWith("-0000000000.checkpoint"))
          .toList();
    }
  }

  private static Path log(KafkaCluster cluster, int id) {
    return cluster.directory(id).resolve("logs/__cluster_metadata-0");
  }

  private static String controller(KafkaCluster cluster, int id) {
    return "127.0.0.1:" + cluster.controllerPort(id);
  }
}
