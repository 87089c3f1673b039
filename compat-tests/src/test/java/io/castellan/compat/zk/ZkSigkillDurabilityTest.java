package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.client.ZkCrashDuringWritesClient;
import io.castellan.compat.client.ZnodeSubtreePrinter;
import io.castellan.compat.harness.ApacheCliToolRunner;
import io.castellan.compat.harness.ApacheRelease;
import io.castellan.compat.harness.CastellanProcessLauncher;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.ServerProcess;
import io.castellan.testing.CompatibilityMatrix;
import io.castellan.testing.FreePorts;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Repeatedly sends SIGKILL to a server during creates, reusing one data directory. */
@ExtendWith(ProcessLeakCheck.class)
class ZkSigkillDurabilityTest {
  private static final int ROUNDS = CompatibilityMatrix.isFull() ? 50 : 2;

  /** The time allowed for a restart. It is generous because many tests may run in parallel. */
  private static final Duration RESTART_LIMIT = Duration.ofSeconds(40);

  @Test
  void keepsEveryAcknowledgedCreateAfterKill(@TempDir Path directory) {
    int port = FreePorts.free();
    List<String> roots = new ArrayList<>();
    Set<String> acknowledged = new HashSet<>();
    for (int round = 0; round < ROUNDS; round++) {
      String root = "/load-" + round;
      roots.add(root);
      Set<String> roundAcks = createUntilKilled(directory, port, root, 500 + 137 * (round % 10));
      acknowledged.addAll(roundAcks);
      assertEquals(
          Set.of(), findLostPaths(directory, port, roundAcks, List.of(root)), "round " + round);
    }
    assertEquals(Set.of(), findLostPaths(directory, port, acknowledged, roots), "after all rounds");
  }

  private static Set<String> createUntilKilled(
      Path directory, int port, String root, int killAfter) {
    try (ApacheCliToolRunner client =
            ApacheCliToolRunner.withTestClients(ApacheRelease.ZOOKEEPER_3_9_6);
        ServerProcess server =
            CastellanProcessLauncher.zooKeeper(directory, port, "snapCount=700")) {
      assertTrue(
          server.startTime().compareTo(RESTART_LIMIT) < 0, () -> "start: " + server.startTime());
      CliToolResult run =
          client.run(
              ZkCrashDuringWritesClient.class.getName(),
              List.of(
                  "127.0.0.1:" + port,
                  root,
                  Long.toString(server.pid()),
                  Integer.toString(killAfter)),
              List.of(),
              false);
      assertEquals(0, run.exitCode(), run::err);
      server.kill();
      assertTrue(run.lines().size() >= killAfter, () -> run.lines().size() + " acknowledged");
      return Set.copyOf(run.lines());
    }
  }

  private static Set<String> findLostPaths(
      Path directory, int port, Set<String> acknowledged, List<String> roots) {
    Set<String> lost = new HashSet<>(acknowledged);
    try (ApacheCliToolRunner client =
            ApacheCliToolRunner.withTestClients(ApacheRelease.ZOOKEEPER_3_9_6);
        ServerProcess server =
            CastellanProcessLauncher.zooKeeper(directory, port, "snapCount=700")) {
      for (String root : roots) {
        CliToolResult run =
            client.run(
                ZnodeSubtreePrinter.class.getName(),
                List.of("127.0.0.1:" + port, root),
                List.of(),
                false);
        assertEquals(0, run.exitCode(), run::err);
        run.lines().forEach(line -> lost.remove(line.split(" ", 2)[0]));
      }
      server.stop();
      return lost;
    }
  }
}
