package io.castellan.compat.release;

import static io.castellan.compat.release.NodeProcesses.THREE;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.KafkaServer;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.ReleasedCastellanBuild;
import io.castellan.testing.Await;
import io.castellan.testing.CompatibilityMatrix;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that a castellan-1 cluster of a release keeps working as it is. */
@ExtendWith(ProcessLeakCheck.class)
class EnsembleUpgradeTest {
  private static final NodeProcesses.Launcher CURRENT =
      NodeProcesses.launcher(KafkaServer.CASTELLAN);

  @ParameterizedTest
  @EnumSource(from = "SECOND")
  void clusterIsUpgradedNodeByNodeAndEmptyNodesJoin(
      ReleasedCastellanBuild release, @TempDir Path directory) throws Exception {
    CompatibilityMatrix.sample(release == ReleasedCastellanBuild.LAST);
    try (NodeProcesses nodes = new NodeProcesses(directory);
        Admin admin = Admin.create(Map.of("bootstrap.servers", nodes.bootstrap()))) {
      ClusterContents contents = new ClusterContents(nodes.bootstrap());
      for (int id = 1; id <= 4; id++) {
        nodes.configureWithRoles(id);
      }
      for (int id : THREE) {
        NodeProcesses.formatEnsemble(release, nodes.logs(id), id);
      }
      nodes.start(NodeProcesses.launcher(release), THREE);
      contents.write("before");
      List<String> before = contents.read();

      for (int id : THREE) {
        nodes.stop(id);
        nodes.start(CURRENT, List.of(id));
        ClusterContents.awaitInSync(admin);
      }
      assertIterableEquals(before, contents.read());

      // A new broker, and a voter that has lost its disk.
      nodes.stop(3);
      Files.move(nodes.logs(3), directory.resolve("lost"));
      nodes.start(CURRENT, List.of(3, 4));
      assertIterableEquals(before, contents.read());
      Await.until(
          "four brokers",
          Duration.ofSeconds(30),
          () -> admin.describeCluster().nodes().get().size() == 4);
      admin.createTopics(List.of(new NewTopic("everywhere", 1, (short) 4))).all().get();
      for (int id = 1; id <= 4; id++) {
        Path logs = nodes.logs(id);
        Await.until(
            "the new topic in " + logs,
            Duration.ofSeconds(30),
            () -> Files.exists(logs.resolve("everywhere-0")));
        assertTrue(
            Files.readAllLines(logs.resolve("meta.properties")).contains("version=castellan-1"));
        assertFalse(Files.exists(logs.resolve("__cluster_metadata-0")));
      }
    }
  }
}
