package io.castellan.server.scripts;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.scripts.ShellScriptRunner.ScriptResult;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs({OS.LINUX, OS.MAC})
class ShellScriptsTest {
  @TempDir Path dir;

  @Test
  void everyScriptPrintsUsageForHelp() throws Exception {
    for (List<String> args :
        List.of(
            List.of("castellan", "--help"),
            List.of("castellan", "run", "--help"),
            List.of("castellan", "start", "--help"),
            List.of("castellan", "stop", "--help"),
            List.of("castellan", "restart", "--help"),
            List.of("castellan", "status", "--help"),
            List.of("castellan", "build", "--help"),
            List.of("castellan", "version", "--help"),
            List.of("zkServer.sh", "--help"),
            List.of("zkServer-initialize.sh", "--help"),
            List.of("zkCleanup.sh", "--help"),
            List.of("kafka-server-start.sh", "--help"),
            List.of("kafka-server-stop.sh", "--help"),
            List.of("zookeeper-server-start.sh", "--help"),
            List.of("zookeeper-server-stop.sh", "--help"))) {
      ScriptResult outcome = run(Map.of(), args.toArray(new String[0]));

      assertEquals(0, outcome.exitCode(), args.toString());
      assertTrue(outcome.out().toLowerCase(Locale.ROOT).contains("usage"), args.toString());
    }
  }

  @Test
  void rejectsUnknownCommandsAndOptions() throws Exception {
    assertEquals(2, run(Map.of(), "castellan", "check", "--kraft", "--zoo-cfg=z").exitCode());
    assertEquals(
        2, run(Map.of(), "castellan", "check", "--from-env", "--port-offset=1").exitCode());
    assertEquals(2, run(Map.of(), "castellan", "check", "--server-properties", "").exitCode());
    assertEquals(2, run(Map.of(), "castellan", "run", "--fast").exitCode());
    assertEquals(2, run(Map.of(), "castellan", "run", "--zoo-cfg").exitCode());
    assertEquals(2, run(Map.of(), "castellan", "run", "--cluster").exitCode());
    assertEquals(2, run(Map.of(), "castellan", "run", "--cluster", "3", "--fast").exitCode());
    assertEquals(
        2, run(Map.of(), "castellan", "run", "--cluster=3", "--port-offset=1e4").exitCode());
    assertEquals(1, run(Map.of(), "zkServer.sh", "jump").exitCode());
    assertEquals(1, run(Map.of(), "zkServer.sh", "--config", dir + "/none", "status").exitCode());
    assertEquals(1, run(Map.of(), "zkCleanup.sh", "--config", dir + "/none", "-n", "3").exitCode());
    assertEquals(2, run(Map.of("ZOOCFGDIR", dir.toString()), "zkCleanup.sh", "-n", "3").exitCode());
    assertEquals(1, run(Map.of(), "kafka-server-start.sh").exitCode());
  }

  @Test
  void statusExitCodesFollowLinuxStandardBase() throws Exception {
    Path pidFile = dir.resolve("castellan.pid");
    Map<String, String> environment = Map.of("CASTELLAN_PID_FILE", pidFile.toString());
    assertEquals(3, run(environment, "castellan", "status").exitCode());

    Process running = ShellScriptRunner.startFakeServer();
    try {
      Files.writeString(pidFile, running.pid() + "\n");
      assertEquals(0, run(environment, "castellan", "status").exitCode());
      assertEquals(0, run(environment, "castellan", "stop").exitCode());
      assertTrue(running.waitFor(ShellScriptRunner.DEADLINE_S, TimeUnit.SECONDS));
      assertFalse(Files.exists(pidFile));
    } finally {
      running.destroyForcibly();
    }
    Files.writeString(pidFile, running.pid() + "\n");
    assertEquals(1, run(environment, "castellan", "status").exitCode());
  }

  @Test
  void zkServerStatusQueriesConfiguredPort() throws Exception {
    try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      CompletableFuture<String> word = CompletableFuture.supplyAsync(() -> respondToSrvr(server));
      Path cfg = zooCfg(server.getLocalPort());

      ScriptResult outcome = run(Map.of(), "zkServer.sh", "status", cfg.toString());

      assertEquals("srvr", word.get(ShellScriptRunner.DEADLINE_S, TimeUnit.SECONDS));
      assertEquals(0, outcome.exitCode(), outcome.err());
      assertEquals(
          List.of(
              "Client port found: "
                  + server.getLocalPort()
                  + ". Client address: 127.0.0.1. Client SSL: false.",
              "Mode: standalone"),
          outcome.out().lines().toList());
      assertEquals(
          List.of("ZooKeeper JMX enabled by default", "Using config: " + cfg),
          outcome.err().lines().toList());
    }
  }

  @Test
  void zkServerStatusReportsUnreachableServer() throws Exception {
    int port = FreePorts.free();
    zooCfg(port);

    ScriptResult outcome = run(Map.of(), "zkServer.sh", "--config", dir.toString(), "status");

    assertEquals(1, outcome.exitCode());
    assertTrue(
        outcome.out().endsWith("Error contacting service. It is probably not running.\n"),
        outcome.out());
  }

  @Test
  void zkServerStopReadsPidFileFromDataDir() throws Exception {
    Path cfg = zooCfg(1);
    assertEquals(
        "Stopping zookeeper ... no zookeeper to stop (could not find file "
            + dir
            + "/zookeeper_server.pid)\n",
        run(Map.of(), "zkServer.sh", "stop", cfg.toString()).out());
    Process running = ShellScriptRunner.startFakeServer();
    try {
      Files.writeString(dir.resolve("zookeeper_server.pid"), Long.toString(running.pid()));

      ScriptResult start = run(Map.of(), "zkServer.sh", "start", cfg.toString());
      ScriptResult stop = run(Map.of(), "zkServer.sh", "stop", cfg.toString());

      assertEquals(
          "Starting zookeeper ... already running as process " + running.pid() + ".\n",
          start.out());
      assertEquals(1, start.exitCode());
      assertEquals("Stopping zookeeper ... STOPPED\n", stop.out());
      assertTrue(running.waitFor(ShellScriptRunner.DEADLINE_S, TimeUnit.SECONDS));
    } finally {
      running.destroyForcibly();
    }
  }

  @Test
  void zkServerInitializeCreatesDataDirsAndOverwritesOnlyWithForce() throws Exception {
    Path cfg = zooCfg(1);
    Files.writeString(cfg, "dataLogDir=" + dir + "/log\n", StandardOpenOption.APPEND);

    ScriptResult first = run(Map.of(), "zkServer-initialize.sh", "--configfile=" + cfg, "--myid=7");
    Path old = Files.writeString(dir.resolve("version-2/snapshot.1"), "");
    ScriptResult second = run(Map.of(), "zkServer-initialize.sh", "--configfile", cfg.toString());

    assertEquals("Using myid of 7\n", first.out());
    assertEquals(0, first.exitCode(), first.err());
    assertEquals("7\n", Files.readString(dir.resolve("myid")));
    assertTrue(Files.exists(dir.resolve("initialize")));
    assertTrue(Files.isDirectory(dir.resolve("log/version-2")));
    assertEquals(1, second.exitCode());
    assertEquals(
        "ZooKeeper data directory already exists at "
            + dir
            + " (or use --force to force re-initialization)\n",
        second.out());
    assertTrue(Files.exists(old));

    Process running = ShellScriptRunner.startFakeServer();
    try {
      Path pid = dir.resolve("zookeeper_server.pid");
      Files.writeString(pid, Long.toString(running.pid()));
      String[] force = {"zkServer-initialize.sh", "--configfile=" + cfg, "--force"};
      assertEquals(1, run(Map.of(), force).exitCode(), "the server is still running");
      assertTrue(Files.exists(old));
      Files.delete(pid);
      assertEquals(0, run(Map.of(), force).exitCode());
      assertFalse(Files.exists(old));
      assertFalse(Files.exists(dir.resolve("myid")));
    } finally {
      running.destroyForcibly();
    }
  }

  @Test
  void stopScriptsSignalKafkaAndZooKeeperProcesses() throws Exception {
    // Use a fake process table, because the real one may contain unrelated servers.
    Path ps = Files.writeString(dir.resolve("ps"), "#!/bin/sh\ncat \"$0.table\"\n");
    assertTrue(ps.toFile().setExecutable(true));
    Map<String, String> environment = Map.of("PATH", dir + ":" + System.getenv("PATH"));
    Map<String, String> names =
        Map.of("kafka", "kafka.Kafka", "zookeeper", "org.apache.zookeeper.QuorumPeerMain");
    for (Map.Entry<String, String> name : names.entrySet()) {
      String script = name.getKey() + "-server-stop.sh";
      Process running = new ProcessBuilder("sleep", "100").start();
      try {
        Path table = dir.resolve("ps.table");
        Files.writeString(table, "    1 ? Ss 0:01 /sbin/init\n");

        ScriptResult withoutServer = run(environment, script);
        Files.writeString(
            table,
            "    1 ? Ss 0:01 /sbin/init\n %d ? Sl 0:09 java -cp x.jar %s a.properties\n"
                .formatted(running.pid(), name.getValue()));
        ScriptResult withServer = run(environment, script);

        assertEquals("No " + name.getKey() + " server to stop\n", withoutServer.out());
        assertEquals(1, withoutServer.exitCode());
        assertEquals(0, withServer.exitCode(), withServer.err());
        assertTrue(running.waitFor(ShellScriptRunner.DEADLINE_S, TimeUnit.SECONDS));
      } finally {
        running.destroyForcibly();
      }
    }
  }

  private Path zooCfg(int port) throws IOException {
    return Files.writeString(
        dir.resolve("zoo.cfg"),
        "# a comment\n  dataDir = "
            + dir
            + "  \nclientPortAddress=127.0.0.1\nclientPort="
            + port
            + "\n");
  }

  /** Accepts one connection and responds to its four-letter word like a standalone server. */
  private static String respondToSrvr(ServerSocket server) {
    try (Socket socket = server.accept()) {
      byte[] word = socket.getInputStream().readNBytes(4);
      socket
          .getOutputStream()
          .write(
              "Zookeeper version: 3\nMode: standalone\nNode count: 5\n"
                  .getBytes(StandardCharsets.UTF_8));
      return new String(word, StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private ScriptResult run(Map<String, String> environment, String... args) throws Exception {
    return new ShellScriptRunner(ShellScriptRunner.projectBin(), dir).run(environment, args);
  }
}
