package io.castellan.server;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.config.kraft.KraftConfig;
import io.castellan.server.kafkaclient.admin.ReportCalls;
import io.castellan.server.lane.Clock;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The health routes of node 1, with a KRaft quorum and with a ZooKeeper ensemble. */
@Tag("slow")
class NodeHealthTest {
  private final HttpClient http = HttpClient.newHttpClient();
  private final String console = "127.0.0.1:" + FreePorts.free();
  private final Path directory;

  NodeHealthTest(@TempDir Path directory) {
    this.directory = directory;
  }

  @ParameterizedTest
  @ValueSource(strings = {"raft", "zookeeper"})
  void aNodeCanStopWhileItsPartitionsAndItsQuorumHaveASpare(String quorum) throws Exception {
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1, 2, 3)) {
      start(
          cluster,
          quorum,
          KraftTestCluster.COMBINED,
          KraftTestCluster.COMBINED,
          "controller",
          "broker");
      cluster.everyBroker().awaitBrokers(3);
      await("can-stop", "200 can stop");
      try (Admin admin = cluster.admin()) {
        admin
            .createTopics(
                List.of(
                    new NewTopic("t", Map.of(0, List.of(1, 2, 4))),
                    new NewTopic("single", Map.of(0, List.of(1)))))
            .all()
            .get();
      }
      await(
          "can-stop", "409 no redundancy: single-0 would have 0 of 1 replica in sync, and needs 1");
      Await.strictly(() -> IntStream.of(2, 3, 4).allMatch(id -> canStop(cluster, id)));

      cluster.kill(4);
      assertFalse(canStop(cluster, 2), "even before the ISR has shrunk");
      await("can-stop", "503 cannot stop now: t-0 would have 1 of 3 replicas in sync, and needs 2");
      Await.strictly(() -> canStop(cluster, 3));

      cluster.kill(2);
      assertFalse(canStop(cluster, 3));
      await(
          "can-stop", "503 cannot stop now: the quorum would be lost, with 1 of 3 voters in sync");

      cluster.kill(3);
      await("ready", "503 not ready: ");
      await("can-stop", "503 cannot stop now: ");
      assertEquals("200 live\n", get("live"));
    }
  }

  @Test
  void aPeerThatShutsDownWhileTheQuorumIsAskedDoesNotCount() throws Exception {
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1, 2, 3)) {
      start(cluster, "raft", KraftTestCluster.COMBINED, "controller", "controller", "broker");
      cluster.everyBroker().awaitBrokers(2);
      try (Admin admin = cluster.admin()) {
        NewTopic topic = new NewTopic("t", Map.of(0, List.of(1, 4)));
        admin.createTopics(List.of(topic.configs(Map.of("min.insync.replicas", "1")))).all().get();
      }
      await("can-stop", "200 can stop");
      var peers = requireNonNull(cluster.node(1).broker()).logCluster();

      var isOutdated =
          cluster
              .node(1)
              .health()
              .canStop()
              .thenApply(verdict -> verdict.isSafe() && !peers.liveBrokers().contains(4));
      // Sleep until the peer has responded, which is long before the quorum does.
      TimeUnit.MILLISECONDS.sleep(600);
      cluster.stop(4);

      assertFalse(isOutdated.get());
    }
  }

  @Test
  void aBlockedLaneFailsReadinessAndThenLiveness() throws Exception {
    CompletableFuture<Void> release = new CompletableFuture<>();
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1)) {
      start(cluster, "raft", KraftTestCluster.COMBINED);
      requireNonNull(cluster.node(1).broker())
          .lifecycle()
          .metadataCache()
          .lane()
          .execute(release::join);
      try {
        await("ready", "503 not ready: thread controller has made no progress for ");
        assertEquals("200 live\n", get("live"));
        await("can-stop", "503 cannot stop now: the cluster's state is still unknown");
        await("live", "503 not live: thread controller has made no progress for ");
      } finally {
        release.complete(null);
      }
      await("live", "200 live");
      await("in-sync", "200 in sync");
    }
  }

  @Test
  void aLeaderReportsOnlyTheInSyncFollowerThatHasStoppedFetching() throws Exception {
    try (KraftTestCluster cluster = new KraftTestCluster(directory, 1)) {
      Map<String, String> config =
          Map.of(
              KraftConfig.QUORUM_TYPE,
              "raft",
              "castellan.early.failover.enable",
              "false",
              "broker.session.timeout.ms",
              "60000");
      cluster.define(1, KraftTestCluster.COMBINED, config);
      cluster.define(2, "broker", config);
      cluster.define(3, "broker", config);
      cluster.start(1, 2, 3);
      cluster.everyBroker().awaitBrokers(3);
      var peers = requireNonNull(cluster.node(1).broker()).logCluster();
      Supplier<Set<Long>> silent =
          () -> ReportCalls.askOnce(peers.client(1, "test"), 1).join().get(1).silentFollowers();

      cluster.kill(3);
      long beforeMs = Clock.SYSTEM.monotonicMs();
      try (Admin admin = cluster.admin()) {
        admin.createTopics(List.of(new NewTopic("t", Map.of(0, List.of(1, 2, 3))))).all().get();
      }

      Await.strictly(() -> !silent.get().isEmpty());
      assertTrue(Clock.SYSTEM.monotonicMs() - beforeMs >= 3_000, "a first fetch may take a while");
      // Broker 2 goes on fetching, although the topic is idle.
      Await.strictly(() -> silent.get().equals(Set.of(3L)));
    }
  }

  private void start(KraftTestCluster cluster, String quorum, String... roles) throws Exception {
    for (int id = 1; id <= roles.length; id++) {
      Map<String, String> config =
          cluster.define(
              id,
              roles[id - 1],
              Map.of(KraftConfig.QUORUM_TYPE, quorum, "min.insync.replicas", "2"));
      if (id == 1) {
        config.put("castellan.console.listener", console);
        config.put("castellan.console.ui.enabled", "false");
      }
    }
    cluster.start(IntStream.rangeClosed(1, roles.length).toArray());
  }

  private static boolean canStop(KraftTestCluster cluster, int id) {
    return cluster.node(id).health().canStop().join().isSafe();
  }

  private void await(String check, String prefix) {
    Await.eventually(() -> {
      String answer = get(check);
      assertTrue(answer.startsWith(prefix), answer);
    });
  }

  private String get(String check) throws Exception {
    HttpResponse<String> response =
        http.send(
            HttpRequest.newBuilder(URI.create("http://" + console + "/health/" + check)).build(),
            HttpResponse.BodyHandlers.ofString());
    return response.statusCode() + " " + response.body();
  }
}
