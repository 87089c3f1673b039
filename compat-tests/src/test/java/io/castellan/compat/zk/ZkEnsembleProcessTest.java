package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.client.ZkSessionSurvivalChecker;
import io.castellan.compat.harness.ApacheCliTool;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.Await;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.CompatibilityMatrix;
import io.castellan.compat.harness.ProcessLeakCheck;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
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
    try (ZkEnsembleProcesses members = new ZkEnsembleProcesses(directory);
        ApacheCliToolRunner shell = new ApacheCliToolRunner(ApacheRelease.ZOOKEEPER_3_9_6)) {
      members.startCastellan(1, 2);
      members.awaitLeader(2);
      members.startCastellan(3);
      members.awaitLeader(2);
      for (int id = 1; id <= ZkEnsembleProcesses.COUNT; id++) {
        cli(shell, members.port(id), "create", "/shell-" + id, "data");
      }
      members.write(3, "/before-", WRITES);
      members.kill(2);
      members.awaitLeader(3);
      members.write(1, "/without-", WRITES);
      members.startCastellan(2);
      members.awaitLeader(3);
      members.write(2, "/after-", WRITES);
      assertSameTrees(members);
      CliToolResult list = cli(shell, members.port(2), "ls", "/");
      assertTrue(list.out().contains("shell-1, shell-2, shell-3"), list::out);
    }
  }

  /**
   * The client is an Apache ZooKeeper client in a separate process. It must keep its session, its
   * ephemeral node and its watch.
   */
  @Test
  void clientSessionSurvivesLeaderKill(@TempDir Path directory) throws Exception {
    try (ZkEnsembleProcesses members = new ZkEnsembleProcesses(directory);
        ApacheCliToolRunner clients =
            ApacheCliToolRunner.withTestClients(ApacheRelease.ZOOKEEPER_3_9_6);
        ApacheCliToolRunner shell = new ApacheCliToolRunner(ApacheRelease.ZOOKEEPER_3_9_6)) {
      members.startCastellan(1, 2, 3);
      int leader = members.awaitLeader();
      String connect =
          members.ports().stream()
              .map(port -> "127.0.0.1:" + port)
              .collect(Collectors.joining(","));
      CompletableFuture<CliToolResult> client =
          CompletableFuture.supplyAsync(
              () ->
                  clients.run(
                      ZkSessionSurvivalChecker.class.getName(),
                      List.of(connect),
                      List.of(),
                      false));
      int other = leader == 1 ? 3 : 1;
      Await.until(
          "the client to create its znodes",
          Duration.ofSeconds(60),
          () -> members.tree(other).contains("ready") || client.isDone());
      members.kill(leader);
      members.awaitLeader();
      cli(shell, members.port(other), "set", "/watched", "changed");
      assertEquals("kept", client.get().out().strip(), () -> client.join().toString());
    }
  }

  static Stream<ApacheRelease> apacheReleases() {
    return CompatibilityMatrix.isFull()
        ? ApacheRelease.zookeeper().stream()
        : Stream.of(ApacheRelease.ZOOKEEPER_3_6_3, ApacheRelease.ZOOKEEPER_3_9_6);
  }

  /**
   * Castellan first follows an Apache ZooKeeper leader, then takes over when that leader is killed,
   * and finally leads the restarted Apache server.
   */
  @ParameterizedTest
  @MethodSource("apacheReleases")
  void castellanAndApacheLeadAndFollowEachOther(ApacheRelease release, @TempDir Path directory) {
    try (ZkEnsembleProcesses members = new ZkEnsembleProcesses(directory)) {
      Map<Integer, @Nullable ApacheRelease> first = new HashMap<>();
      first.put(1, null);
      first.put(2, release);
      members.start(first);
      members.awaitLeader(2); // the Apache ZooKeeper server becomes the leader
      members.startCastellan(3);
      members.awaitLeader(2);
      for (int id = 1; id <= ZkEnsembleProcesses.COUNT; id++) {
        members.write(id, "/apache-leads-" + id + "-", WRITES);
      }
      assertSameTrees(members);
      members.kill(2);
      members.awaitLeader(3); // a Castellan server becomes the leader
      members.write(1, "/castellan-leads-", WRITES);
      members.start(Map.of(2, release));
      members.awaitLeader(3);
      for (int id = 1; id <= ZkEnsembleProcesses.COUNT; id++) {
        members.write(id, "/apache-follows-" + id + "-", WRITES);
      }
      assertSameTrees(members);
      members.kill(1); // the quorum now depends on the Apache server's ACKs
      members.write(3, "/two-are-left-", WRITES);
      members.startCastellan(1);
      members.awaitLeader(3);
      assertSameTrees(members);
    }
  }

  private static void assertSameTrees(ZkEnsembleProcesses members) {
    String tree = members.tree(1);
    for (int id = 2; id <= ZkEnsembleProcesses.COUNT; id++) {
      assertEquals(sorted(tree), sorted(members.tree(id)), "server " + id);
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
