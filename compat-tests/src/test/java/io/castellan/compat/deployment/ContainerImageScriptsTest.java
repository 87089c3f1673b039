package io.castellan.compat.deployment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.castellan.compat.harness.BinScriptsFixture;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.ReadinessProbe;
import io.castellan.compat.harness.TestServer;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the image's entry point and health check outside a container. */
@EnabledOnOs(OS.LINUX)
class ContainerImageScriptsTest {
  private static final Path SCRIPTS = CastellanLauncher.home().resolve("config/docker/bin");
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private final Path directory;
  private final Path readyFile;

  ContainerImageScriptsTest(@TempDir Path directory) {
    this.directory = directory;
    this.readyFile = directory.resolve("ready");
  }

  @BeforeEach
  void createDirectories() throws IOException {
    Files.createDirectories(directory.resolve("cgroup/memory"));
    Files.createDirectories(directory.resolve("home"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          1073741824          | UNUSED=                                    | -Xmx409m -XX:MaxDirectMemorySize=204m
          68719476736         | UNUSED=                                    | -Xmx6144m -XX:MaxDirectMemorySize=3072m
          1073741824          | KAFKA_OPTS=-XX:MaxDirectMemorySize=1m      | -Xmx409m
          1073741824          | KAFKA_HEAP_OPTS=-Xmx200m                   | ''
          1073741824          | JAVA_TOOL_OPTIONS=-XX:MaxRAMPercentage=50  | ''
          1073741824          | ZOO_HEAP_SIZE=200                          | ''
          max                 | UNUSED=                                    | ''
          9223372036854771712 | UNUSED=                                    | ''
          """)
  void defaultHeapSizeIsDerivedFromContainerMemoryLimit(
      String limit, String variable, String expectedOptions) throws IOException {
    assertEquals(
        (expectedOptions + " -Dcastellan.readyFile=" + readyFile).strip()
            + " -Dcastellan.statusFile="
            + readyFile
            + ".status run --from-env",
        entryPointWithMemoryLimit(limit, variable).output().strip());
  }

  @Test
  void everydayCommandNeedsNoProgramName() throws IOException {
    String command =
        entryPointWithMemoryLimit("1073741824", "UNUSED=").with("topic", "list").output().strip();
    assertEquals("topic list", command.replaceAll("-Dcastellan\\S+ ", ""));
  }

  @ParameterizedTest
  @CsvSource({"inspect", "accept-loss"})
  void recoveryCommandsNeedNoPrefix(String command) throws IOException {
    String output = entryPointWithMemoryLimit("max", "UNUSED=").with(command, "/data").output();
    assertTrue(output.endsWith(" " + command + " /data\n"), output);
  }

  @Test
  void lastRunsStatusDoesNotFailLivenessWhileUsersCommandsRun() throws IOException {
    Files.writeString(Path.of(readyFile + ".status"), "1\n".repeat(7));
    String command = "RACK_COMMAND=" + SCRIPTS.resolve("castellan-health") + " live && echo a";
    assertTrue(entryPointWithMemoryLimit("max", command).succeeds());
  }

  /** A systemd unit sets only the ready file. */
  @Test
  void serverWritesNoStatusWithoutTheEntryPoint() {
    Path home = directory.resolve("home");
    BinScriptsFixture.create(home);
    List<String> command = List.of(home.resolve("bin/castellan").toString(), "run", "--from-env");
    Map<String, String> variables =
        Map.of(
            "ZOOKEEPER_CLIENT_PORT",
            Integer.toString(FreePorts.free()),
            "CASTELLAN_DATA_DIR",
            directory.resolve("data").toString(),
            "CASTELLAN_OPTS",
            "-Dcastellan.readyFile=" + readyFile);
    try (TestServer server =
        TestServer.start(
            "castellan", command, directory, variables, () -> Files.exists(readyFile), TIMEOUT)) {
      assertFalse(Files.exists(Path.of(readyFile + ".status")), server.output());
    }
  }

  @Test
  void memoryLimitThatIsTooLowIsRejected() throws IOException {
    ExternalCommand.Result result = entryPointWithMemoryLimit("67108864", "UNUSED=").run();

    assertEquals(2, result.exitCode());
    assertTrue(result.err().contains("memory limit is 64 MiB"), result.err());
  }

  @Test
  void printsStartupLogLineThatTestcontainersWaitsFor() throws IOException {
    int port = FreePorts.free();
    int zooKeeperPort = FreePorts.free();
    Map<String, String> variables =
        Map.of(
            "ZOOKEEPER_CLIENT_PORT",
            Integer.toString(zooKeeperPort),
            "KAFKA_BROKER_ID",
            "7",
            "KAFKA_ZOOKEEPER_CONNECT",
            "localhost:" + zooKeeperPort,
            "KAFKA_LISTENERS",
            "PLAINTEXT://127.0.0.1:" + port);
    try (TestServer server = start(variables, () -> true)) {
      Await.until(
          "the ready line", TIMEOUT, () -> server.output().contains("[KafkaServer id=7] started"));
      assertTrue(ReadinessProbe.kafka(port).isReady());
      assertEquals(new ExternalCommand.Result(0, "", ""), health("ready").run());
      Await.until("the in-sync check", TIMEOUT, health("in-sync")::succeeds);

      assertEquals(3, health("can-stop").run().exitCode());

      server.pause();
      ExternalCommand.Result frozen = health("live").run();
      server.resume();

      assertEquals(
          new ExternalCommand.Result(1, "The server did not respond within 4 s\n", ""), frozen);
      Await.until("the in-sync check", TIMEOUT, health("in-sync")::succeeds);
    }
  }

  @Test
  void serverWithoutQuorumPassesLivenessCheckButFailsReadinessCheck() throws IOException {
    StringBuilder servers = new StringBuilder();
    for (int id = 1; id <= 3; id++) {
      servers.append(
          "server.%d=127.0.0.1:%d:%d;%d "
              .formatted(id, FreePorts.free(), FreePorts.free(), FreePorts.free()));
    }
    Map<String, String> variables =
        Map.of(
            "ZOO_MY_ID",
            "1",
            "ZOO_SERVERS",
            servers.toString(),
            "ZOO_ADMINSERVER_ENABLED",
            "false");
    assertTrue(health("live").succeeds(), "A server that is still starting is live");
    assertFalse(health("ready").succeeds());

    try (TestServer server = start(variables, () -> readyFile.toFile().length() > 0)) {
      Await.until("the liveness check", TIMEOUT, health("live")::succeeds);
      assertEquals(
          new ExternalCommand.Result(1, "ZooKeeper has no quorum\n", ""), health("ready").run());
      assertFalse(server.output().contains("KafkaServer"));
    }
  }

  /**
   * Returns a command that runs the image's entry point under a simulated memory limit. The {@code
   * castellan} script is replaced by a stub that prints its JVM options and arguments.
   */
  private ExternalCommand entryPointWithMemoryLimit(String bytes, String variable)
      throws IOException {
    assumeTrue(Files.exists(Path.of("/proc/self/cgroup")), "The kernel has no cgroups");
    Files.writeString(directory.resolve("cgroup/memory.max"), bytes + "\n");
    Files.writeString(directory.resolve("cgroup/memory/memory.limit_in_bytes"), bytes + "\n");
    Path castellan = directory.resolve("castellan");
    Files.writeString(castellan, "#!/bin/sh\necho $CASTELLAN_OPTS \"$@\"\n");
    Files.setPosixFilePermissions(castellan, PosixFilePermissions.fromString("rwx------"));
    return ExternalCommand.of(
            "env", "-i", variable, "PATH=" + directory + ":" + System.getenv("PATH"))
        .with("CASTELLAN_CGROUP_ROOT=" + directory.resolve("cgroup"))
        .with("CASTELLAN_READY_FILE=" + readyFile)
        .with(SCRIPTS.resolve("castellan-entrypoint").toString());
  }

  private TestServer start(Map<String, String> variables, ReadinessProbe ready) {
    Path home = directory.resolve("home");
    BinScriptsFixture.create(home);
    ExternalCommand command =
        ExternalCommand.of("env", "PATH=" + home.resolve("bin") + ":" + System.getenv("PATH"))
            .with("CASTELLAN_READY_FILE=" + readyFile)
            .with("CASTELLAN_DATA_DIR=" + directory.resolve("data"))
            .with(SCRIPTS.resolve("castellan-docker-run").toString());
    return TestServer.start("castellan", command.words(), directory, variables, ready, TIMEOUT);
  }

  private ExternalCommand health(String mode) {
    return ExternalCommand.of("env", "CASTELLAN_READY_FILE=" + readyFile)
        .with(SCRIPTS.resolve("castellan-health").toString(), mode);
  }
}
