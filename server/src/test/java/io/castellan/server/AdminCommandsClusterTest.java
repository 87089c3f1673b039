package io.castellan.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.tool.commandtree.CommandRun;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what the commands for topics and groups do on several brokers, and on a terminal. */
@Tag("slow")
class AdminCommandsClusterTest {
  @Test
  void changesReachEveryBrokerAndPartialAnswersFail(@TempDir Path directory) throws Exception {
    try (var cluster = new KraftTestCluster(directory, 1)) {
      var config =
          Map.of(
              KraftConfig.QUORUM_TYPE,
              "raft",
              "controlled.shutdown.enable",
              "true",
              "offsets.topic.replication.factor",
              "1",
              "offsets.topic.num.partitions",
              "2");
      for (int id : List.of(1, 2)) {
        cluster.define(id, id == 1 ? KraftTestCluster.COMBINED : "broker", config);
        cluster.format(id, "-t", "Q2FzdGVsbGFuLUtSYWZ0LQ");
      }
      cluster.start(1, 2);
      cluster
          .everyBroker()
          .awaitMetadata("two brokers", metadata -> metadata.brokers().size() == 2);
      String[] brokers = cluster.bootstrapServers().split(",", -1);
      expect(0, "Created", brokers[0], "", "topic create t gone -p 2 -r 1");
      expect(0, "healthy", brokers[1], "", "topic describe t");
      expect(1, "Nothing was changed", brokers[0], "n\n", "topic delete gone");
      expect(
          0,
          "delete topic gone with all records on " + brokers[0],
          brokers[0],
          "y\n",
          "topic delete gone");
      expect(1, "does not exist", brokers[1], "", "topic list gone");
      expect(1, "no authorizer", brokers[0], "", "acl list");
      for (String group : List.of("a", "b")) { // One for each coordinator.
        expect(0, "Moved", brokers[0], "y\n", "group seek --create --topic t --to end " + group);
      }
      expect(0, "classic", brokers[1], "", "group list");

      cluster.stop(2);
      cluster.everyBroker().awaitMetadata("one broker", metadata -> metadata.brokers().size() == 1);
      String left = cluster.bootstrapServers();
      expect(0, "offline", left, "", "topic list");
      expect(1, "no available leader", left, "", "topic describe t");
      expect(1, "its groups are not available", left, "", "group list --json");
      expect(1, "not available", left, "", "group delete a b --if-exists -y");
      for (String group : List.of("a", "b")) {
        expect(1, "leader", left, "", "group describe " + group);
        expect(1, "not available", left, "", "group seek --to start -y " + group);
      }
    }
  }

  private static void expect(int exitCode, String text, String broker, String answer, String line)
      throws InterruptedException {
    CommandRun run =
        CommandRun.of(Map.of(), answer, true, (line + " --bootstrap-server " + broker).split(" "));
    assertEquals(exitCode, run.exitCode(), () -> line + ": " + run);
    assertTrue((run.out() + run.err()).contains(text), () -> line + ": " + run);
  }
}
