package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.RealProcesses;
import io.castellan.compat.harness.TestServer;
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
@RealProcesses("SIGKILL")
class ZkSigkillDurabilityTest {
  private static final int ROUNDS = CompatibilityMatrix.isFull() ? 50 : 2;

  /** The time allowed for a restart. It is generous because many tests may run in parallel. */
  private static final Duration RESTART_LIMIT = Duration.ofSeconds(40);

  @Test
  void keepsEveryAcknowledgedCreateAfterKill(@TempDir Path directory) throws Exception {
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

  private static Set<String> createUntilKilled(Path directory, int port, String root, int killAfter)
      throws Exception {
    try (TestServer server = CastellanLauncher.zooKeeper(directory, port, "snapCount=700")) {
      assertTrue(
          server.startTime().compareTo(RESTART_LIMIT) < 0, () -> "start: " + server.startTime());
      Set<String> acknowledged =
          ZkCrashDuringWritesClient.createUntilExit(server, port, root, killAfter);
      server.kill();
      assertTrue(acknowledged.size() >= killAfter, () -> acknowledged.size() + " acknowledged");
      return acknowledged;
    }
  }

  private static Set<String> findLostPaths(
      Path directory, int port, Set<String> acknowledged, List<String> roots) throws Exception {
    Set<String> lost = new HashSet<>(acknowledged);
    try (TestServer server = CastellanLauncher.zooKeeper(directory, port, "snapCount=700")) {
      for (String root : roots) {
        ZnodeSubtreeReader.children(port, root).forEach(lost::remove);
      }
      server.stop();
      return lost;
    }
  }
}
