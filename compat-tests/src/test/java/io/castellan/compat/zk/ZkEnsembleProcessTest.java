package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.client.ZkSessionSurvivalChecker;
import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.raw.RawZkRequestFactory;
import io.castellan.compat.raw.RawZkSession;
import io.castellan.testing.Await;
import io.castellan.testing.CompatibilityMatrix;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests ensembles of three processes, both Castellan only and mixed with Apache ZooKeeper. */
@ExtendWith(ProcessLeakCheck.class)
class ZkEnsembleProcessTest {
  private static final int WRITES = 20;

  @Test
  void ensembleKeepsServingAfterLeaderIsKilled(@TempDir Path directory) {
    try (ZkEnsemble ensemble = new ZkEnsemble(directory);
        ApacheCliToolRunner shell =
            new ApacheCliToolRunner(ApacheRelease.ZOOKEEPER_3_9_6).withSharedClassLoader()) {
      ensemble.startCastellan(1, 2);
      ensemble.awaitLeader(2);
      ensemble.startCastellan(3);
      ensemble.awaitLeader(2);
      for (int id = 1; id <= ZkEnsemble.COUNT; id++) {
        cli(shell, ensemble.port(id), "create", "/shell-" + id, "data");
      }
      ensemble.write(3, "/before-", WRITES);
      ensemble.kill(2);
      ensemble.awaitLeader(3);
      ensemble.write(1, "/without-", WRITES);
      ensemble.startCastellan(2);
      ensemble.awaitLeader(3);
      ensemble.write(2, "/after-", WRITES);
      assertSameTrees(ensemble);
      CliToolResult list = cli(shell, ensemble.port(2), "ls", "/");
      assertTrue(list.out().contains("shell-1, shell-2, shell-3"), list::out);
    }
  }

  /**
   * The client is an Apache ZooKeeper client in a separate process. It must keep its session, its
   * ephemeral node and its watch.
   */
  @Test
  void clientSessionSurvivesLeaderKill(@TempDir Path directory) throws Exception {
    try (ZkEnsemble ensemble = new ZkEnsemble(directory);
        ApacheCliToolRunner clients =
            ApacheCliToolRunner.withTestClients(ApacheRelease.ZOOKEEPER_3_9_6)) {
      ensemble.startCastellan(1, 2, 3);
      int leader = ensemble.awaitLeader();
      String connect =
          ensemble.ports().stream()
              .map(port -> "127.0.0.1:" + port)
              .collect(Collectors.joining(","));
      CompletableFuture<CliToolResult> client =
          CompletableFuture.supplyAsync(() ->
              clients.run(
                  ZkSessionSurvivalChecker.class.getName(), List.of(connect), List.of(), false));
      int other = leader == 1 ? 3 : 1;
      Await.until(
          "the client to create its znodes",
          Duration.ofSeconds(60),
          () -> ensemble.tree(other).contains("ready") || client.isDone());
      ensemble.kill(leader);
      ensemble.awaitLeader();
      try (RawZkSession session = RawZkSession.open(ensemble.port(other))) {
        session.exchange(
            RawZkRequestFactory.setData("/watched", RawZkRequestFactory.utf8("changed"), -1));
      }
      assertEquals("kept", client.get().out().strip(), () -> client.join().toString());
    }
  }

  static Stream<ApacheRelease> apacheReleases() {
    return CompatibilityMatrix.isFull()
        ? ApacheRelease.zookeeper().stream()
        : Stream.of(ApacheRelease.ZOOKEEPER_3_9_6);
  }

  /**
   * Castellan first follows an Apache ZooKeeper leader, then takes over when that leader is killed,
   * and finally leads the restarted Apache server.
   */
  @ParameterizedTest
  @MethodSource("apacheReleases")
  void ensembleReplicatesWritesUnderApacheLeaderAndUnderCastellanLeader(
      ApacheRelease release, @TempDir Path directory) {
    try (ZkEnsemble ensemble = new ZkEnsemble(directory)) {
      ensemble.start(1, null, 2, release);
      ensemble.awaitLeader(2); // the Apache ZooKeeper server becomes the leader
      ensemble.startCastellan(3);
      ensemble.awaitLeader(2);
      for (int id = 1; id <= ZkEnsemble.COUNT; id++) {
        ensemble.write(id, "/apache-leads-" + id + "-", WRITES);
      }
      assertSameTrees(ensemble);
      ensemble.kill(2);
      ensemble.awaitLeader(3); // a Castellan server becomes the leader
      ensemble.write(1, "/castellan-leads-", WRITES);
      ensemble.start(2, release);
      ensemble.awaitLeader(3);
      for (int id = 1; id <= ZkEnsemble.COUNT; id++) {
        ensemble.write(id, "/apache-follows-" + id + "-", WRITES);
      }
      assertSameTrees(ensemble);
      ensemble.kill(1); // the quorum now depends on the Apache server's ACKs
      ensemble.write(3, "/two-are-left-", WRITES);
      ensemble.startCastellan(1);
      ensemble.awaitLeader(3);
      assertSameTrees(ensemble);
    }
  }

  private static void assertSameTrees(ZkEnsemble ensemble) {
    String tree = ensemble.tree(1);
    for (int id = 2; id <= ZkEnsemble.COUNT; id++) {
      assertEquals(sorted(tree), sorted(ensemble.tree(id)), "server " + id);
    }
  }

  private static List<String> sorted(String tree) {
    return Stream.of(tree.split("[\\[\\], ]+")).sorted().toList();
  }

  private static CliToolResult cli(ApacheCliToolRunner shell, int port, String... command) {
    String[] arguments =
        Stream.concat(Stream.of("-server", "127.0.0.1:" + port), Stream.of(command))
            .toArray(String[]::new);
    CliToolResult run = shell.run(ApacheCliTool.ZK_CLI, arguments);
    assertEquals(0, run.exitCode(), run::err);
    return run;
  }
}
