package io.castellan.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.tool.commandtree.CommandRun;
import io.castellan.testing.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands that the chart's jobs run on a cluster that has no topic yet. */
@Tag("slow")
class FreshClusterTest {
  @TempDir Path directory;
  private String brokers = "";
  private String registry = "";

  @Test
  void isBackedUpAndCanBeRestoredIntoAfterASmokeTest() throws Exception {
    Path backups = Files.createDirectory(directory.resolve("backups"));
    Path schema = Files.writeString(directory.resolve("a.avsc"), "\"long\"");
    try (var source = new KraftTestCluster(Files.createDirectory(directory.resolve("a")), 1)) {
      start(source, "Q2FzdGVsbGFuLUtSYWZ0LQ", true);
      expect(0, "smoke-test --wait 60" + registry, "on 1 partition.");
      expect(1, "backup --to " + backups, "nothing to back up");
      expect(1, "backup --allow-empty --topic typo.* --to " + backups, "nothing to back up");
      expect(0, "backup --allow-empty --to " + backups, "is complete: 0 topics");
      assertEquals(
          0, CommandRun.of("backup", "prune", "--keep-last=1", "--from=" + backups).exitCode());
      expect(0, "schema create orders-value " + schema + registry, "orders-value");
      expect(0, "backup --allow-empty --to " + backups, "is complete: 1 topic");
    }
    try (var target = new KraftTestCluster(Files.createDirectory(directory.resolve("b")), 1)) {
      start(target, "R2FzdGVsbGFuLUtSYWZ0LQ", false);
      expect(1, "backup --allow-empty --to " + backups, "has the backups of cluster");
      for (int run = 0; run < 2; run++) {
        expect(0, "smoke-test --wait 60" + registry, "delete.topic.enable is false");
      }
      try (Admin admin = target.admin()) {
        assertEquals(Set.of("__smoke-test-kept"), admin.listTopics().names().get());
      }
      expect(0, "restore --backup 1 --from " + backups, "Backup 1");
      expect(0, "restore --from " + backups, "Backup 2");
      expect(0, "schema list" + registry, "orders-value");
    }
  }

  private void start(KraftTestCluster cluster, String id, boolean deletes) throws Exception {
    String url = "http://127.0.0.1:" + FreePorts.free();
    cluster.define(
        1,
        KraftTestCluster.COMBINED,
        Map.of(
            KraftConfig.QUORUM_TYPE,
            "raft",
            "delete.topic.enable",
            Boolean.toString(deletes),
            "offsets.topic.replication.factor",
            "1",
            "castellan.schema.registry.listener",
            url));
    cluster.format(1, "-t", id);
    cluster.start(1);
    brokers = " --bootstrap-server " + cluster.bootstrapServers();
    registry = " --schema-registry " + url;
  }

  private void expect(int exitCode, String command, String text) throws Exception {
    CommandRun run = CommandRun.of((command + brokers).split(" "));
    assertEquals(exitCode, run.exitCode(), run::toString);
    assertTrue(run.toString().contains(text), run::toString);
  }
}
