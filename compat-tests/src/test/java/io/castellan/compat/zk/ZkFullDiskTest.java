package io.castellan.compat.zk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.ProcessLeakCheck;
import io.castellan.compat.harness.RealProcesses;
import io.castellan.compat.harness.TestServer;
import io.castellan.compat.history.ZkConsistencyWorkload;
import io.castellan.testing.FreePorts;
import io.castellan.testing.ThirdParty;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Simulates a full disk by limiting the file size of a running server. */
@ExtendWith(ProcessLeakCheck.class)
@RealProcesses("a limit on the size of files")
class ZkFullDiskTest {
  private static final String ROOT = "/load";
  private static final int NEVER = Integer.MAX_VALUE;
  private static final int CLIENTS = 6;
  private static final int PROGRESS = 100;

  @Test
  void exitsWithErrorAndLosesNoWriteWhenTxnLogCannotGrow(@TempDir Path directory) throws Exception {
    int port = FreePorts.free();
    Set<String> acknowledged;
    try (TestServer server = CastellanLauncher.zooKeeper(directory, port, "preAllocSize=64")) {
      limitFileSize(server, 700_000);
      acknowledged = ZkCrashDuringWritesClient.createUntilExit(server, port, ROOT, NEVER);
      assertEquals(1, server.awaitExit());
      String last = server.output().strip().lines().reduce("", (before, line) -> line);
      assertTrue(last.contains("Castellan is halting because lane zk-txnlog failed"), last);
      assertTrue(last.contains("version-2/log.") && last.contains("File too large"), last);
    }
    assertTrue(acknowledged.size() > 1000, () -> acknowledged.size() + " acknowledged");
    assertEquals(Set.of(), findLostPaths(directory, port, acknowledged));
  }

  @Test
  void logsSnapshotFailureAndKeepsServing(@TempDir Path directory) throws Exception {
    int port = FreePorts.free();
    Set<String> acknowledged;
    try (TestServer server =
        CastellanLauncher.zooKeeper(directory, port, "preAllocSize=16", "snapCount=300")) {
      limitFileSize(server, 150_000);
      acknowledged = ZkCrashDuringWritesClient.createUntilExit(server, port, ROOT, 3000);
      server.awaitExit();
      String output = server.output();
      assertTrue(output.contains("Failed to write a snapshot"), output);
      assertTrue(!output.contains("Castellan is halting"), output);
    }
    assertTrue(acknowledged.size() >= 3000, () -> acknowledged.size() + " acknowledged");
    assertEquals(Set.of(), findLostPaths(directory, port, acknowledged));
  }

  /**
   * A leader with a full disk exits, as a standalone server does, and the other servers elect a new
   * leader.
   */
  @Test
  void ensembleSurvivesLeaderWithFullDisk(@TempDir Path directory) {
    try (ZkEnsemble ensemble = new ZkEnsemble(directory, 3, 0, "preAllocSize=16")) {
      ensemble.startCastellan(1, 2, 3);
      int leader = ensemble.awaitLeader();
      try (ZkConsistencyWorkload load = new ZkConsistencyWorkload(ensemble.ports(), CLIENTS, 0)) {
        limitFileSize(ensemble.server(leader), 40_000);
        assertEquals(1, ensemble.server(leader).awaitExit());
        load.awaitProgress(PROGRESS);
        // the restarted server is a new process, so the file size limit that simulated a full disk
        // is gone
        ensemble.startCastellan(leader);
        ensemble.awaitLeader();
        load.awaitProgress(PROGRESS);
        load.stop();
        load.check();
        assertEquals(0, load.expirations());
      }
    }
  }

  /** Makes writes beyond the given file size fail, as on a full disk. */
  private static void limitFileSize(TestServer server, int bytes) {
    try {
      Process limit =
          new ProcessBuilder(
                  "prlimit", "--pid", Long.toString(server.pid()), "--fsize=" + bytes + ":" + bytes)
              .inheritIO()
              .start();
      assertEquals(0, limit.waitFor(), "prlimit");
    } catch (IOException e) {
      ThirdParty.require(false, "prlimit is not installed (Debian package util-linux)");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static Set<String> findLostPaths(Path directory, int port, Set<String> acknowledged)
      throws Exception {
    Set<String> lost = new HashSet<>(acknowledged);
    try (TestServer server = CastellanLauncher.zooKeeper(directory, port)) {
      ZnodeSubtreeReader.children(port, ROOT).forEach(lost::remove);
      server.stop();
      return lost;
    }
  }
}
