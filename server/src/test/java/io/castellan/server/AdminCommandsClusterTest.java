package io.castellan.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.tool.commandtree.CommandRun;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TimeZone;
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
      TimeZone zone = TimeZone.getDefault();
      TimeZone.setDefault(TimeZone.getTimeZone("Asia/Tokyo"));
      try {
        expect(
            0, "write 2025-01-31T00:00+09:00", brokers[0], "", "topic trim t --before 2025-01-31");
      } finally {
        TimeZone.setDefault(zone);
      }
      expect(1, "no authorizer", brokers[0], "", "acl list");
      for (String group : List.of("a", "b")) { // One for each coordinator.
        expect(0, "Moved", brokers[0], "y\n", "group seek --create --topic t --to end " + group);
      }
      expect(0, "classic", brokers[1], "", "group list");
      expect(1, "add a unit", brokers[0], "n\n", "config set log.retention.ms=9 --broker 2");
      expect(
          0, "config of broker 2", brokers[0], "y\n", "config set log.retention.ms=9d --broker 2");
      expect(
          0, "2        dynamic-broker  777600000", brokers[0], "", "config list log.retention.ms");
      expect(0, "add a unit", brokers[0], "", "quota set producer_byte_rate=10 --client-id a");

      cluster.stop(2);
      cluster.everyBroker().awaitMetadata("one broker", metadata -> metadata.brokers().size() == 1);
      String left = cluster.bootstrapServers();
      expect(0, "2       down", left, "", "cluster");
      expect(1, "without a leader", left, "", "transaction list");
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
