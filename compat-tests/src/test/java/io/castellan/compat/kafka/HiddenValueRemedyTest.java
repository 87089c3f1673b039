package io.castellan.compat.kafka;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.KafkaCluster;
import io.castellan.compat.harness.KafkaServer;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.testing.Await;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Follows the command in the warning about a value that a dynamic config hides. */
@ExtendWith(ProcessLeakCheck.class)
class HiddenValueRemedyTest {
  private static final Pattern COMMAND =
      Pattern.compile("in server.properties has no effect.* Run: castellan (.*)");
  private static final String MIN_ISR = "min.insync.replicas";

  @TempDir Path directory;

  @Test
  void raisedMinimumAppliesInKraftMode() throws Exception {
    try (KafkaCluster cluster =
        KafkaCluster.kraft(
            directory, KafkaCluster.Voters.STATIC, KafkaCluster.LIGHTWEIGHT_CONFIG)) {
      cluster.add(KafkaCluster.Roles.CONTROLLER, 1).add(KafkaCluster.Roles.BROKER, 2);
      // A new cluster turns its controller's minimum into a dynamic default.
      cluster.startAll(KafkaServer.CASTELLAN);
      cluster.configure(1, MIN_ISR + "=3");
      cluster.swap(1, KafkaServer.CASTELLAN);
      follow(cluster, 1, 1);
      awaitValue(cluster, MIN_ISR, "3");

      cluster.configure(2, MIN_ISR + "=2");
      cluster.swap(2, KafkaServer.CASTELLAN);
      follow(cluster, 2, 1);
      awaitValue(cluster, MIN_ISR, "2");
    }
  }

  @Test
  void filesValuesApplyInZooKeeperMode() throws Exception {
    try (KafkaCluster cluster =
        KafkaCluster.withZooKeeper(directory, KafkaCluster.LIGHTWEIGHT_CONFIG)) {
      cluster.add(KafkaCluster.Roles.BROKER, 2).start(KafkaServer.CASTELLAN, 2);
      try (Admin admin = cluster.admin()) {
        admin
            .incrementalAlterConfigs(
                Map.of(
                    broker(""), set(MIN_ISR, "1"), broker("2"), set("message.max.bytes", "5000")))
            .all()
            .get();
      }
      cluster.configure(2, MIN_ISR + "=2", "message.max.bytes=6000");
      cluster.swap(2, KafkaServer.CASTELLAN);
      follow(cluster, 2, 2);
      awaitValue(cluster, MIN_ISR, "2");
      awaitValue(cluster, "message.max.bytes", "6000");
    }
  }

  private static void follow(KafkaCluster cluster, int node, int warnings) {
    Supplier<List<String>> commands =
        () ->
            COMMAND
                .matcher(cluster.process(node).output())
                .results()
                .map(match -> match.group(1))
                .toList();
    Await.eventually(() -> assertEquals(warnings, commands.get().size()));
    for (String command : commands.get()) {
      CliToolResult result =
          CastellanLauncher.tool(
              command.replace("BROKER:PORT", cluster.bootstrap()).split(" ", -1));
      assertEquals(0, result.exitCode(), result::toString);
    }
  }

  private static void awaitValue(KafkaCluster cluster, String key, String value) {
    try (Admin admin = cluster.admin()) {
      Await.eventually(() ->
          assertEquals(
              value,
              admin
                  .describeConfigs(List.of(broker("2")))
                  .all()
                  .get()
                  .values()
                  .iterator()
                  .next()
                  .get(key)
                  .value()));
    }
  }

  private static ConfigResource broker(String id) {
    return new ConfigResource(ConfigResource.Type.BROKER, id);
  }

  private static List<AlterConfigOp> set(String key, String value) {
    return List.of(new AlterConfigOp(new ConfigEntry(key, value), AlterConfigOp.OpType.SET));
  }
}
