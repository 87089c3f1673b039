package io.castellan.server.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.castellan.server.tls.TestKeyStoreGenerator;
import io.castellan.testing.Await;
import io.castellan.zk.protocol.OpCode;
import io.castellan.zk.protocol.message.Auth;
import io.castellan.zk.protocol.message.Connect;
import io.castellan.zk.protocol.message.RequestHeader;
import io.castellan.zk.protocol.message.SetData;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that every metric in {@code mntr} increases under a suitable workload, and prints the
 * values before and after. A metric that no workload exercises fails the test.
 */
class MntrMetricsCoverageTest {
  private static final Set<String> NOT_EXERCISED =
      Set.of(
          // These failure counters are tested in ZkDataDirectoriesTest and AdminServerTest instead.
          "digest_mismatches_count",
          "snapshot_error_count",
          "snapshot_rate_limited_count",
          "restore_error_count",
          "restore_rate_limited_count",
          "restore_time",
          "unrecoverable_error_count",
          // ZkHeapLimitTest tests these.
          "state_bytes",
          "state_limit_bytes",
          "state_refusal_count",
          // These metrics need not increase: they are instantaneous values, or latencies that round
          // to 0 ms on a fast disk. Request latency is checked through readlatency and
          // updatelatency instead.
          "outstanding_requests",
          "avg_latency",
          "min_latency",
          "max_latency",
          // A standalone server has no local sessions.
          "local_sessions",
          // This metric counts only clients on other hosts, and every client in this test is local.
          "non_mtls_remote_conn_count");

  /**
   * The metrics that only ensemble members update. They stay 0 here, because this test runs a
   * standalone server.
   */
  private static final Set<String> ENSEMBLE_ONLY =
      Set.of(
          "commit_count",
          "commit_propagation_latency",
          "diff_count",
          "election_time",
          "follower_sync_time",
          "inflight_diff_count",
          "inflight_snap_count",
          "leader_unavailable_time",
          "learner_commit_received_count",
          "learner_proposal_received_count",
          "looking_count",
          "observer_sync_time",
          "proposal_count",
          "proposal_latency",
          "quorum_ack_latency",
          "revalidate_count",
          "snap_count",
          "unavailable_time");

  private static final List<String> PREFIXES =
      List.of("avg_", "min_", "max_", "sum_", "p50_", "p95_", "p99_", "p999_");

  /**
   * Gauges whose names start with avg_, min_ or max_, and so could be mistaken for values of a
   * summary metric.
   */
  private static final Set<String> GAUGES =
      Set.of(
          "avg_latency",
          "min_latency",
          "max_latency",
          "min_client_response_size",
          "max_client_response_size",
          "max_file_descriptor_count");

  @TempDir Path directory;
  private final Set<String> increased = new TreeSet<>();

  /** A workload to run against the server. */
  private interface Workload {
    void run() throws Exception;
  }

  @Test
  @Tag("slow")
  void eachMntrMetricIncreasesWhenTheActivityItMeasuresOccurs() throws Exception {
    try (TestZkServer server = TestZkServer.start(directory)) {
      ZooKeeper client = server.client();
      create(client, "/before", CreateMode.PERSISTENT);
      client.close();
    }
    checkThrottleMetrics(Files.createDirectory(directory.resolve("throttled")));
    checkTlsMetrics(Files.createDirectory(directory.resolve("secured")));
    Map<String, String> settings =
        Map.of(
            "maxCnxns", "6",
            "nio.sessionlessCnxnTimeout", "500",
            "jvm.pause.monitor", "true",
            "jvm.pause.sleep.time.ms", "20",
            "authProvider.1", "org.apache.zookeeper.server.auth.EnsembleAuthenticationProvider",
            "ensembleAuthName", "production",
            "enforceQuota", "true");
    try (TestZkServer server = TestZkServer.start(directory, settings)) {
      checkStartupMetrics(server);
      TestZkServer.EventRecorder events = new TestZkServer.EventRecorder();
      ZooKeeper client = server.client(events);
      checkReadMetrics(server, client);
      checkWriteMetrics(server, client);
      checkWatchMetrics(server, client);
      checkQuotaMetrics(server, client);
      client.close();
      checkSessionMetrics(server);
      Set<String> reported = new TreeSet<>(mntr(server).keySet());
      reported.removeAll(increased);
      reported.removeAll(NOT_EXERCISED);
      reported.removeAll(ENSEMBLE_ONLY);
      reported.removeIf(name -> name.endsWith("_state_bytes_per_kind"));
      // Per-namespace metrics are checked separately below, by the suffix of their names.
      reported.removeIf(name -> name.endsWith("_per_namespace"));
      assertEquals(
          Set.of(),
          unexercisedNamespaceMetrics(),
          "per-namespace metrics that no workload exercised");
      assertEquals(Set.of(), reported, "metrics that no workload exercised");
    }
  }

  private Set<String> unexercisedNamespaceMetrics() {
    Set<String> suffixes =
        new TreeSet<>(
            Set.of(
                "read_per_namespace",
                "write_per_namespace",
                "quota_count_limit_per_namespace",
                "quota_bytes_limit_per_namespace",
                "quota_count_usage_per_namespace",
                "quota_bytes_usage_per_namespace",
                "quota_exceeded_error_per_namespace"));
    suffixes.removeIf(suffix -> increased.stream().anyMatch(name -> name.endsWith(suffix)));
    return suffixes;
  }

  private void checkQuotaMetrics(TestZkServer server, ZooKeeper client) throws Exception {
    assertIncreases(
        server,
        () -> {
          create(client, "/q", CreateMode.PERSISTENT);
          create(client, "/zookeeper/quota/q", CreateMode.PERSISTENT);
          put(client, "/zookeeper/quota/q/zookeeper_limits", "count=1,bytes=10=;countHardLimit=2");
          put(client, "/zookeeper/quota/q/zookeeper_stats", "count=0,bytes=0");
          create(client, "/q/in", CreateMode.PERSISTENT);
          assertThrows(
              KeeperException.QuotaExceededException.class,
              () -> create(client, "/q/too_many", CreateMode.PERSISTENT));
        },
        "q_quota_count_limit_per_namespace",
        "q_quota_bytes_limit_per_namespace",
        "q_quota_count_usage_per_namespace",
        "q_quota_bytes_usage_per_namespace",
        "q_quota_exceeded_error_per_namespace");
  }

  private static void put(ZooKeeper client, String path, String text) throws Exception {
    client.create(
        path,
        text.getBytes(StandardCharsets.UTF_8),
        ZooDefs.Ids.OPEN_ACL_UNSAFE,
        CreateMode.PERSISTENT);
  }

  /**
   * Exercises the throttling metrics with a limit of one request in flight and few connection
   * tokens.
   */
  private void checkThrottleMetrics(Path path) throws Exception {
    Map<String, String> settings =
        Map.of(
            "request_throttle_max_requests", "1",
            "throttled_op_wait_time", "1",
            "connection_throttle_tokens", "40",
            "connection_throttle_fill_time", "1000000",
            "connection_throttle_freeze_time", "0",
            "connection_throttle_drop_increase", "0.5",
            "largeRequestThreshold", "1000",
            "largeRequestMaxBytes", "1500");
    try (TestZkServer server = TestZkServer.start(path, settings)) {
      assertIncreases(
          server,
          () -> {
            try (RawZkClient client = server.rawClient()) {
              client.connect(0, new byte[16], 20 * TestZkServer.TICK_MS);
              client.send(1, OpCode.SET_DATA, new SetData.Request("/", new byte[2000], -1)::write);
              client.awaitClose();
            }
          },
          "large_requests_rejected");
      assertIncreases(
          server,
          () -> pipelineWrites(server, true),
          "connection_token_deficit",
          "connection_drop_count",
          "request_throttle_wait_count",
          "request_throttle_queue_time_ms",
          "throttled_ops");
      Map<String, Double> before = mntr(server);
      while (notIncreased(before, mntr(server), "stale_replies", "stale_requests").size() > 0) {
        // Repeat until the server notices a disconnect while that client's requests are still
        // queued.
        pipelineWrites(server, false);
      }
      awaitIncrease(
          server, before, () -> {}, "stale_requests", "stale_requests_dropped", "stale_replies");
      assertIncreases(server, () -> exhaustConnectionTokens(server), "connection_drop_probability");
    }
  }

  /**
   * Exercises the TLS metrics by connecting plaintext clients and by stalling three handshakes when
   * only two may be in progress.
   */
  private void checkTlsMetrics(Path path) throws Exception {
    Path keys = TestKeyStoreGenerator.make(path.resolve("server.p12"), "CN=server", "");
    Map<String, String> settings = new TreeMap<>();
    settings.putAll(
        Map.of(
            "admin.portUnification",
            "true",
            "admin.serverAddress",
            "127.0.0.1",
            "admin.serverPort",
            "0",
            "ssl.quorum.keyStore.location",
            keys.toString(),
            "ssl.quorum.keyStore.password",
            TestKeyStoreGenerator.PASSWORD));
    settings.putAll(
        Map.of(
            "secureClientPort",
            "0",
            "secureClientPortAddress",
            "127.0.0.1",
            "ssl.clientAuth",
            "none",
            "ssl.keyStore.location",
            keys.toString(),
            "ssl.keyStore.password",
            TestKeyStoreGenerator.PASSWORD,
            "ssl.trustStore.location",
            keys.toString(),
            "ssl.trustStore.password",
            TestKeyStoreGenerator.PASSWORD,
            "netty.server.outstandingHandshake.limit",
            "2"));
    List<Socket> silent = new ArrayList<>();
    try (TestZkServer server = TestZkServer.start(path, settings)) {
      assertIncreases(
          server,
          () -> {
            try (Socket plain = new Socket(InetAddress.getLoopbackAddress(), server.securePort())) {
              plain.getOutputStream().write(new byte[100]);
              plain.getInputStream().readAllBytes();
            }
          },
          "unsuccessful_handshake",
          // The test need not do anything to increase this counter, because the plaintext
          // connection that sends mntr is itself counted.
          "non_mtls_local_conn_count");
      assertIncreases(
          server,
          () -> {
            InetSocketAddress admin = Objects.requireNonNull(server.adminAddress());
            try (Socket plain = new Socket(admin.getAddress(), admin.getPort())) {
              plain
                  .getOutputStream()
                  .write("GET /commands/ruok HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
              plain.getInputStream().readAllBytes();
            }
          },
          "insecure_admin_count");
      assertIncreases(
          server,
          () -> {
            for (int i = 0; i < 3; i++) {
              silent.add(new Socket(InetAddress.getLoopbackAddress(), server.securePort()));
            }
          },
          "outstanding_tls_handshake",
          "tls_handshake_exceeded");
    } finally {
      for (Socket socket : silent) {
        socket.close();
      }
    }
  }

  /** Pipelines many writes, then disconnects without closing the session. */
  private static void pipelineWrites(TestZkServer server, boolean readResponses)
      throws IOException {
    try (RawZkClient client = server.rawClient()) {
      client.connect(0, new byte[16], 20 * TestZkServer.TICK_MS);
      int count = 200;
      ByteArrayOutputStream writes = new ByteArrayOutputStream();
      for (int i = 1; i <= count; i++) {
        int xid = i;
        writes.writeBytes(
            RawZkClient.frameOf(writer -> {
              new RequestHeader(xid, OpCode.SET_DATA.code()).write(writer);
              new SetData.Request("/", new byte[1], -1).write(writer);
            }));
      }
      client.sendBytes(writes.toByteArray());
      for (int i = 0; readResponses && i < count; i++) {
        client.receive();
      }
    }
  }

  /** Opens more sessions than the connection throttle has tokens for. */
  private static void exhaustConnectionTokens(TestZkServer server) throws IOException {
    for (int i = 0; i < 60; i++) {
      try (RawZkClient client = server.rawClient()) {
        client.send(
            new Connect.Request(0, 0, 2 * TestZkServer.TICK_MS, 0, new byte[16], false)::write);
        client.shutdownOutput();
        client.awaitClose();
      }
    }
  }

  private void checkStartupMetrics(TestZkServer server) throws Exception {
    awaitIncrease(
        server,
        Map.of(),
        () -> {},
        "dbinittime",
        "startup_snap_load_time",
        "startup_txns_load_time",
        "startup_txns_loaded",
        "snapshottime",
        "jvm_pause_time_ms",
        "uptime",
        "znode_count",
        "approximate_data_size",
        "open_file_descriptor_count",
        "max_file_descriptor_count",
        "packets_received",
        "packets_sent",
        "num_alive_connections",
        "bytes_received_count");
  }

  private void checkReadMetrics(TestZkServer server, ZooKeeper client) throws Exception {
    assertIncreases(
        server,
        () -> client.getData("/before", true, null),
        "readlatency",
        "before_read_per_namespace",
        "prep_processor_request_queued",
        "prep_processor_queue_size",
        "prep_processor_queue_time_ms",
        "prep_process_time",
        "response_bytes",
        "watch_count");
    awaitIncrease(
        server,
        Map.of(),
        () -> {},
        "connection_request_count",
        "global_sessions",
        "last_client_response_size",
        "min_client_response_size",
        "max_client_response_size");
  }

  private void checkWriteMetrics(TestZkServer server, ZooKeeper client) throws Exception {
    assertIncreases(
        server,
        () -> create(client, "/a", CreateMode.PERSISTENT),
        "updatelatency",
        "fsynctime",
        "outstanding_changes_queued",
        "outstanding_changes_removed",
        "propagation_latency",
        "sync_processor_request_queued",
        "sync_processor_batch_size",
        "sync_processor_queue_size",
        "sync_processor_queue_time_ms",
        "sync_process_time",
        "sync_processor_queue_flush_time_ms",
        "sync_processor_queue_and_flush_time_ms",
        "a_write_per_namespace");
    assertIncreases(server, () -> create(client, "/e", CreateMode.EPHEMERAL), "ephemerals_count");
  }

  private void checkWatchMetrics(TestZkServer server, ZooKeeper client) throws Exception {
    assertIncreases(
        server,
        () -> {
          client.getData("/a", true, null);
          client.setData("/a", new byte[1], -1);
        },
        "node_changed_watch_count",
        "watch_bytes");
    assertIncreases(
        server,
        () -> {
          client.getChildren("/a", true);
          client.exists("/a/b", true);
          create(client, "/a/b", CreateMode.PERSISTENT);
        },
        "node_created_watch_count",
        "node_children_watch_count");
    assertIncreases(
        server,
        () -> {
          client.exists("/a/b", true);
          client.delete("/a/b", -1);
        },
        "node_deleted_watch_count");
  }

  private void checkSessionMetrics(TestZkServer server) throws Exception {
    assertIncreases(
        server,
        () -> {
          try (RawZkClient abandoned = server.rawClient()) {
            abandoned.connect(0, new byte[16], 2 * TestZkServer.TICK_MS);
          }
        },
        "stale_sessions_expired",
        "close_session_prep_time");
    assertIncreases(
        server,
        () -> {
          try (RawZkClient silent = server.rawClient()) {
            silent.awaitClose();
          }
        },
        "sessionless_connections_expired");
    assertIncreases(
        server,
        () -> {
          List<Socket> sockets = new ArrayList<>();
          try {
            for (int i = 0; i < 8; i++) {
              sockets.add(new Socket(InetAddress.getLoopbackAddress(), server.port()));
            }
            // Wait until the last connection is rejected, then close the rest so that mntr can
            // connect.
            assertEquals(-1, sockets.get(sockets.size() - 1).getInputStream().read());
          } finally {
            for (Socket socket : sockets) {
              socket.close();
            }
          }
        },
        "connection_rejected");
    assertIncreases(
        server,
        () -> {
          ZooKeeper client = server.client();
          client.addAuthInfo("nosuch", new byte[] {1});
          client.close();
        },
        "auth_failed_count");
    assertIncreases(
        server,
        () -> {
          try (RawZkClient client = server.rawClient()) {
            client.connect(0, new byte[16], 20 * TestZkServer.TICK_MS);
            client.send(
                RequestHeader.AUTH_XID,
                OpCode.AUTH,
                new Auth.Request(0, "ensemble", "staging".getBytes(StandardCharsets.UTF_8))::write);
            client.awaitClose();
          }
        },
        "ensemble_auth_fail");
    assertIncreases(
        server,
        () -> {
          ZooKeeper client = server.client();
          client.addAuthInfo("ensemble", "production".getBytes(StandardCharsets.UTF_8));
          client.addAuthInfo("ensemble", new byte[0]);
          client.close();
        },
        "ensemble_auth_success",
        "ensemble_auth_skip");
    assertIncreases(
        server,
        () -> {
          try (RawZkClient client = server.rawClient()) {
            client.connect(42, new byte[16], 20 * TestZkServer.TICK_MS);
          }
        },
        "connection_revalidate_count");
  }

  private static void create(ZooKeeper client, String path, CreateMode mode) throws Exception {
    client.create(path, new byte[10], ZooDefs.Ids.OPEN_ACL_UNSAFE, mode);
  }

  /** Runs the workload and asserts that each named metric increases. */
  private void assertIncreases(TestZkServer server, Workload load, String... names)
      throws Exception {
    awaitIncrease(server, mntr(server), load, names);
  }

  private void awaitIncrease(
      TestZkServer server, Map<String, Double> before, Workload load, String... names)
      throws Exception {
    load.run();
    Await.eventually(() ->
        assertEquals(
            Set.of(), notIncreased(before, mntr(server), names), "metrics that did not increase"));
    Map<String, Double> after = mntr(server);
    for (String name : names) {
      System.out.printf(
          "%-45s %10s -> %s%n", name, before.getOrDefault(name, 0.0), after.get(name));
    }
    increased.addAll(List.of(names));
  }

  private static Set<String> notIncreased(
      Map<String, Double> before, Map<String, Double> after, String... names) {
    Set<String> unchanged = new TreeSet<>();
    for (String name : names) {
      if (after.getOrDefault(name, 0.0) <= Math.max(0, before.getOrDefault(name, 0.0))) {
        unchanged.add(name);
      }
    }
    return unchanged;
  }

  /**
   * Returns the current {@code mntr} values. For a summary metric (avg, min, max, cnt, sum), only
   * the sample count is returned.
   */
  private static Map<String, Double> mntr(TestZkServer server) throws IOException {
    StringBuilder text = new StringBuilder();
    Await.strictly(
        "a response to mntr",
        () -> {
          try (RawZkClient client = server.rawClient()) {
            client.sendBytes("mntr".getBytes(StandardCharsets.US_ASCII));
            text.append(new String(client.receiveAll(), StandardCharsets.UTF_8));
          } catch (SocketException rejected) {
            // Closed connections count toward maxCnxns until the server notices their end.
          }
          return !text.isEmpty();
        });
    Map<String, Double> metrics = new TreeMap<>();
    for (String line : text.toString().split("\n", -1)) {
      String[] fields = line.split("\t", -1);
      if (fields.length != 2 || fields[0].equals("zk_version") || fields[0].endsWith("_state")) {
        continue;
      }
      String name = fields[0].substring("zk_".length());
      if (name.startsWith("cnt_")) {
        metrics.put(name.substring("cnt_".length()), Double.valueOf(fields[1]));
      } else if (GAUGES.contains(name) || PREFIXES.stream().noneMatch(name::startsWith)) {
        metrics.put(name, Double.valueOf(fields[1]));
      }
    }
    return metrics;
  }
}
