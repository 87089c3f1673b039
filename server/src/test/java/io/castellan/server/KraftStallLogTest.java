package io.castellan.server;

import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.kafka.log.BrokerLoggingCapture;
import io.castellan.testing.Await;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The log lines that docs/guide/repair-kafka.md names for stuck partitions. */
@Timeout(60)
@Tag("slow")
class KraftStallLogTest {
  @Test
  void theControllerNamesTheBrokerThatPartitionsWaitFor(@TempDir Path directory) throws Exception {
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1);
        BrokerLoggingCapture lines = new BrokerLoggingCapture()) {
      Map<String, String> raft = Map.of(KraftConfig.QUORUM_TYPE, "raft");
      cluster.define(1, KraftTestCluster.COMBINED, raft);
      cluster.define(2, "broker", raft);
      cluster.start(1, 2);
      cluster.everyBroker().awaitBrokers(2);
      try (Admin admin = cluster.admin()) {
        admin
            .createTopics(List.of(new NewTopic("t", Map.of(0, List.of(1), 1, List.of(2)))))
            .all()
            .get();
        cluster.stop(2);
        admin
            .alterPartitionReassignments(
                Map.of(
                    new TopicPartition("t", 0),
                    Optional.of(new NewPartitionReassignment(List.of(2)))))
            .all()
            .get();
      }
      for (String expected :
          List.of("Reassignment is waiting.*t-0]", "Partitions have no leader.*t-1]")) {
        Await.strictly(
            expected,
            () ->
                lines.containing("waitingFor=[2] liveBrokers=[1] count=1").stream()
                    .anyMatch(Pattern.compile(expected).asPredicate()));
      }
    }
  }
}
