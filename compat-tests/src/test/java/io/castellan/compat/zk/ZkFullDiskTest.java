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
import io.castellan.compat.history.ZkConsistencyWorkload;
import io.castellan.testing.FreePorts;
import io.castellan.testing.ThirdParty;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Simulates a full disk by limiting the file size of a running server. */
@ExtendWith(ProcessLeakCheck.class)
class ZkFullDiskTest {
  private static final String ROOT = "/load";
  private static final int NEVER = Integer.MAX_VALUE;
  private static final int CLIENTS = 6;
  private static final int PROGRESS = 100;

  @Test
  void exitsWithErrorAndLosesNoWriteWhenTxnLogCannotGrow(@TempDir Path directory) {
    int port = FreePorts.free();
    Set<String> acknowledged;
    try (ServerProcess server =
        CastellanProcessLauncher.zooKeeper(directory, port, "preAllocSize=64")) {
      limitFileSize(server, 700_000);
      acknowledged = createUntilServerExits(server, port, NEVER);
      assertEquals(1, server.awaitExit());
      String last = server.output().strip().lines().reduce("", (before, line) -> line);
      assertTrue(last.contains("Castellan is halting because lane zk-txnlog failed"), last);
      assertTrue(last.contains("version-2/log.") && last.contains("File too large"), last);
    }
    assertTrue(acknowledged.size() > 1000, () -> acknowledged.size() + " acknowledged");
    assertEquals(Set.of(), findLostPaths(directory, port, acknowledged));
  }

  @Test
  void logsSnapshotFailureAndKeepsServing(@TempDir Path directory) {
    int port = FreePorts.free();
    Set<String> acknowledged;
    try (ServerProcess server =
        CastellanProcessLauncher.zooKeeper(directory, port, "preAllocSize=16", "snapCount=300")) {
      limitFileSize(server, 150_000);
      acknowledged = createUntilServerExits(server, port, 3000);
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
    try (ZkEnsembleProcesses ensemble =
        new ZkEnsembleProcesses(directory, 3, 0, "preAllocSize=16")) {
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
  private static void limitFileSize(ServerProcess server, int bytes) {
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

  private static Set<String> createUntilServerExits(ServerProcess server, int port, int killAfter) {
    try (ApacheCliToolRunner client =
        ApacheCliToolRunner.withTestClients(ApacheRelease.ZOOKEEPER_3_9_6)) {
      CliToolResult run =
          client.run(
              ZkCrashDuringWritesClient.class.getName(),
              List.of(
                  "127.0.0.1:" + port,
                  ROOT,
                  Long.toString(server.pid()),
                  Integer.toString(killAfter)),
              List.of(),
              false);
      assertEquals(0, run.exitCode(), run::err);
      return Set.copyOf(run.lines());
    }
  }

  private static Set<String> findLostPaths(Path directory, int port, Set<String> acknowledged) {
    Set<String> lost = new HashSet<>(acknowledged);
    try (ApacheCliToolRunner client =
            ApacheCliToolRunner.withTestClients(ApacheRelease.ZOOKEEPER_3_9_6);
        ServerProcess server = CastellanProcessLauncher.zooKeeper(directory, port)) {
      CliToolResult run =
          client.run(
              ZnodeSubtreePrinter.class.getName(),
              List.of("127.0.0.1:" + port, ROOT),
              List.of(),
              false);
      assertEquals(0, run.exitCode(), run::err);
      run.lines().forEach(line -> lost.remove(line.split(" ", 2)[0]));
      server.stop();
      return lost;
    }
  }
}
