package io.castellan.compat.harness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Tests the harness itself, because all other compatibility tests depend on it. */
@ExtendWith(ProcessLeakCheck.class)
class CompatibilityHarnessSelfTest {

  @Test
  void toolsThatShareOneJvmDoNotReceiveEachOthersOutput(@TempDir Path directory) {
    int port = FreePorts.free();
    try (TestServer server =
            ApacheServerLauncher.zooKeeper(ApacheRelease.ZOOKEEPER_3_6_3, directory, port);
        ApacheCliToolRunner tools = new ApacheCliToolRunner(ApacheRelease.ZOOKEEPER_3_4_14)) {
      String connect = "127.0.0.1:" + port;

      CliToolResult first =
          tools.runInteractive(
              ApacheCliTool.ZK_CLI,
              List.of("create /a x", "get /a true", "set /a y"),
              "-server",
              connect);
      CliToolResult second =
          tools.runInteractive(ApacheCliTool.ZK_CLI, List.of("get /a", "quit"), "-server", connect);

      assertTrue(first.out().contains("> create /a x\nCreated /a\n> get /a true\nx\n"), first::out);
      assertTrue(first.events().contains("type:NodeDataChanged path:/a"), first::events);
      assertEquals(0, second.exitCode());
      assertTrue(second.out().contains("> get /a\ny\n"), second::out);
      assertFalse(second.events().contains("NodeDataChanged"), second::events);
      assertTrue(server.isAlive());
    }
  }

  @Test
  void clientThatAToolLeavesOpenDoesNotSpin(@TempDir Path directory) {
    int port = FreePorts.free();
    try (TestServer server = CastellanLauncher.zooKeeper(directory, port);
        ApacheCliToolRunner tools =
            ApacheCliToolRunner.withTestClients(ApacheRelease.ZOOKEEPER_3_9_6)) {
      for (String expected : List.of("[]", "[false]")) {
        CliToolResult run =
            tools.run(LeakyTool.class.getName(), List.of("127.0.0.1:" + port), List.of(), false);
        assertEquals(List.of(expected), run.lines(), server::output);
      }
    }
  }

  /** Prints whether earlier runs' selectors are interrupted, which keeps them from blocking. */
  public static final class LeakyTool {
    public static void main(String[] args) throws Exception {
      System.out.println(
          Thread.getAllStackTraces().keySet().stream()
              .filter(thread -> thread.getName().contains("SendThread"))
              .map(Thread::isInterrupted)
              .toList());
      new ZooKeeper(args[0], 30_000, event -> {}).exists("/", false);
    }
  }

  @Test
  void reportsToolExitCodeAndOutputStreams() {
    try (ApacheCliToolRunner tools = new ApacheCliToolRunner(ApacheRelease.KAFKA_3_4_1)) {
      CliToolResult failedRun = tools.run(ApacheCliTool.TOPICS, "--create");
      assertEquals(1, failedRun.exitCode());
      assertTrue(failedRun.err().contains("--bootstrap-server"), failedRun::err);
      assertEquals("", failedRun.out());
    }
  }

  @Test
  void runsToolShutdownHooksOnExit(@TempDir Path directory) {
    try (SingleBroker servers = SingleBroker.castellan(directory, List.of());
        ApacheCliToolRunner tools = new ApacheCliToolRunner(ApacheRelease.KAFKA_4_4_0)) {
      String bootstrap = servers.bootstrap();
      tools.runWithInput(
          ApacheCliTool.CONSOLE_PRODUCER,
          List.of("one", "two"),
          "--bootstrap-server",
          bootstrap,
          "--topic",
          "t");

      // The console consumer prints its message count at exit, either from a shutdown hook or just
      // before it calls exit.
      CliToolResult run =
          tools.run(
              ApacheCliTool.CONSOLE_CONSUMER,
              "--bootstrap-server",
              bootstrap,
              "--topic",
              "t",
              "--from-beginning",
              "--max-messages",
              "2");

      assertEquals(List.of("one", "two"), run.lines());
      assertTrue(run.err().contains("Processed a total of 2 messages"), run::err);
    }
  }

  @Test
  void startFailureIncludesServerOutput(@TempDir Path directory) {
    int port = FreePorts.free();
    IllegalStateException e =
        assertThrows(
            IllegalStateException.class,
            () ->
                ApacheServerLauncher.zooKeeper(
                        ApacheRelease.ZOOKEEPER_3_6_3, directory, port, "tickTime=soon")
                    .close());
    assertTrue(e.toString().contains("soon"), e::toString);
  }

  @Test
  void closeFailsIfServerExitedUnexpectedly(@TempDir Path directory) {
    TestServer server =
        TestServer.start(
                "shortlived",
                List.of("sh", "-c", "sleep 0.1; exit 3"),
                directory,
                Map.of(),
                () -> true,
                Duration.ofSeconds(10))
            .withLogErrorCheck(ServerLogErrorScanner.of());
    Await.until("the process to exit", Duration.ofSeconds(10), () -> !server.isAlive());

    IllegalStateException e = assertThrows(IllegalStateException.class, server::close);

    assertTrue(e.toString().contains("shortlived exited unexpectedly with status 3"), e::toString);
  }

  @Test
  void detectsUnexpectedErrorsInServerLog() {
    String output =
        """
        2026-01-01 10:00:00,000 INFO  [main] A - fine
        2026-01-01 10:00:00,001 ERROR [main] A - disk full
        2026-01-01 10:00:00,002 ERROR [main] ResourceLeakDetector - LEAK: a buffer
        """;

    IllegalStateException e =
        assertThrows(
            IllegalStateException.class,
            () -> ServerLogErrorScanner.of("disk full").check("castellan", output));

    assertTrue(e.toString().contains("LEAK: a buffer"), e::toString);
    assertFalse(e.toString().contains("disk full"), e::toString);
    ServerLogErrorScanner.of("disk full", "a buffer").check("castellan", output);
  }

  @Test
  void startTimesOutIfServerNeverBecomesReady(@TempDir Path directory) {
    List<String> sleeper = List.of("sleep", "60");
    IllegalStateException e =
        assertThrows(
            IllegalStateException.class,
            () ->
                TestServer.start(
                    "sleeper", sleeper, directory, Map.of(), () -> false, Duration.ofMillis(50)));
    assertTrue(e.toString().contains("sleeper to become ready"), e::toString);
  }

  @Test
  void measuresProcessCpuAndMemory() {
    ProcessResourceUsage usage = ProcessResourceUsage.of(ProcessHandle.current());
    assertTrue(usage.cpu().compareTo(Duration.ofMillis(100)) > 0, usage::toString);
    assertTrue(usage.residentBytes() > 10 << 20, usage::toString);
    assertTrue(ProcessResourceUsage.proportionalBytes(ProcessHandle.current()) > 10 << 20);
  }

  @Test
  void cleaningUpInCiKeepsOnlyTheServersLogs(@TempDir Path root) throws Exception {
    Path data = Files.createDirectories(root.resolve("broker/data"));
    Files.createFile(data.resolve("0.log"));
    Path log = Files.createFile(data.resolveSibling("server.log"));
    TempServerDirectories.deleteAllButLogs(root);
    assertTrue(Files.exists(log));
    assertTrue(Files.notExists(data));
  }
}
