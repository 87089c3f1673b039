package io.castellan.server.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.testing.Await;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.message.Exists;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that monitoring output reflects the server's role and that clients cannot inject lines into
 * it.
 */
class ZkMonitoringOutputTest {
  /** The keys of {@code monitor} that Zabbix's template "Zookeeper by HTTP" reads from a leader. */
  private static final String ZABBIX_KEYS =
      """
      approximate_data_size avg_election_time avg_fsynctime avg_latency avg_snapshottime
      bytes_received_count cnt_election_time cnt_fsynctime cnt_snapshottime commit_count
      connection_drop_count connection_rejected connection_revalidate_count diff_count
      ephemerals_count global_sessions learners local_sessions looking_count
      max_file_descriptor_count max_latency min_latency num_alive_connections
      open_file_descriptor_count outstanding_requests packets_received packets_sent pending_syncs
      quorum_size revalidate_count server_state snap_count synced_followers
      synced_non_voting_followers synced_observers uptime version watch_count znode_count
      """;

  @TempDir Path directory;

  @Test
  void prometheusGaugesDependOnServerRole() throws Exception {
    try (TestEnsemble ensemble =
        new TestEnsemble(directory, 2, 0)
            .with(
                "metricsProvider.className",
                "org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider")
            .with("admin.serverAddress", "127.0.0.1")
            .with("admin.serverPort", "0")
            .with("metricsProvider.httpHost", "127.0.0.1")
            .with("metricsProvider.httpPort", "0")) {
      ensemble.startAll();
      long leader = ensemble.awaitLeader();
      long follower = 3 - leader;
      assertTrue(ensemble.prometheus(leader).contains("\nsynced_followers "));
      assertFalse(ensemble.prometheus(follower).contains("synced_followers"));
      assertTrue(ensemble.prometheus(follower).contains("\nznode_count "));

      String monitor = ensemble.adminCommand(leader, "monitor");
      assertEquals(
          List.of(),
          Stream.of(ZABBIX_KEYS.strip().split("\\s+"))
              .filter(key -> !monitor.contains('"' + key + "\" : "))
              .toList());
      ensemble.create(follower, "/timed");
      assertTrue(ensemble.metric(leader, "cnt_quorum_ack_latency") > 0);
      assertTrue(ensemble.metric(follower, "cnt_proposal_latency") > 0);
      assertTrue(ensemble.metric(follower, "cnt_commit_propagation_latency") > 0);
      assertEquals(0, ensemble.metric(follower, "cnt_quorum_ack_latency"));

      ensemble.stop(follower);
      Await.strictly("the leader to lose its quorum", () -> ensemble.mode(leader).isEmpty());
      String withoutQuorum = ensemble.prometheus(leader);
      assertFalse(withoutQuorum.contains("synced_followers"));
      assertFalse(withoutQuorum.contains("znode_count"));
      assertTrue(withoutQuorum.contains("looking_count"));
    }
  }

  @Test
  void newlineInWatchedPathDoesNotAddLinesToWchcOrWchpOutput() throws Exception {
    try (TestZkServer server = TestZkServer.start(directory);
        RawZkClient client = server.rawClient()) {
      client.connect(0, new byte[16], 4_000);
      client.send(1, OpCode.EXISTS, new Exists.Request("/real\n/forged", true)::write);
      client.receive();
      for (String word : List.of("wchc", "wchp")) {
        try (RawZkClient admin = server.rawClient()) {
          admin.sendBytes(word.getBytes(StandardCharsets.UTF_8));
          String text = new String(admin.receiveAll(), StandardCharsets.UTF_8);
          assertEquals(
              1,
              text.lines()
                  .filter(line -> line.contains("/real") && line.contains("/forged"))
                  .count(),
              text);
        }
      }
    }
  }
}
