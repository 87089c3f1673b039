package io.castellan.server.scripts;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs tools in a server's environment, as {@code kubectl exec} and {@code docker exec} do. */
@EnabledOnOs(OS.LINUX)
@Tag("slow")
class ToolJvmOptionsTest {
  private static final String SERVER_OPTIONS =
      "-Xms777m -Xmx777m -javaagent:777.jar=9404:rules.yaml -Xlog:gc*:file=777.log -Dcom.sun.management.jmxremote.port=7777";
  private static final String LOGIN = "-Djava.security.auth.login.config=jaas.conf";

  private final MockReleaseDirectory release;

  ToolJvmOptionsTest(@TempDir Path dir) throws IOException {
    release = new MockReleaseDirectory(dir);
    release.installTools();
  }

  @AfterEach
  void close() throws IOException {
    release.close();
  }

  @Test
  void toolsGetOnlyTheSystemPropertiesOfARunningServer() throws Exception {
    for (String name : List.of("CASTELLAN_OPTS", "KAFKA_OPTS", "JVMFLAGS")) {
      release.environment.put(name, SERVER_OPTIONS + " " + LOGIN);
    }
    release.environment.putAll(
        Map.of(
            "JMX_PORT",
            "7777",
            "KAFKA_HEAP_OPTS",
            "-Xmx777m",
            "JAVA_TOOL_OPTIONS",
            "-javaagent:other.jar -Da=b"));
    release.startDaemon("castellan", "start", "--from-env");
    assertTrue(release.arguments().containsAll(List.of(SERVER_OPTIONS.split(" "))));

    for (String tool :
        List.of(
            "castellan rebalance",
            "castellan topic list",
            "castellan backup",
            "castellan migrate",
            "castellan console",
            "castellan import-rabbitmq",
            "castellan check --from-env",
            "kafka-topics.sh",
            "kafka-run-class.sh Main",
            "zookeeper-shell.sh z",
            "zkCli.sh",
            "zkTxnLogToolkit.sh log")) {
      assertEquals("", serverOptionsOf(tool), tool);
      assertTrue(release.arguments().contains(LOGIN), tool);
      assertTrue(release.variables().contains("JAVA_TOOL_OPTIONS=\"-Da=b\""), tool);
    }
  }

  @Test
  void commandsGetNoMetricsAgentOrPortFromCastellanOptsWhileTheServerIsStopped() throws Exception {
    release.environment.put("CASTELLAN_OPTS", SERVER_OPTIONS);

    assertEquals("-Xmx777m", serverOptionsOf("castellan rebalance"));
  }

  @Test
  void commandsGetOtherAgentsUnlessARunningServerHasThem() throws Exception {
    String agents = "-javaagent:tracing-777.jar=debug -agentlib:777";
    release.environment.put("CASTELLAN_OPTS", agents + " -javaagent:jolokia-777.jar");
    for (String command : List.of("lag", "rebalance", "drain", "migrate", "remote-orphans")) {
      assertEquals(agents, serverOptionsOf("castellan " + command), command);
    }

    release.startDaemon("castellan", "start");
    assertEquals("", serverOptionsOf("castellan lag"));
  }

  @Test
  void longRunningCommandsKeepTheirOwnAgentsAndPorts() throws Exception {
    release.environment.put("CASTELLAN_OPTS", SERVER_OPTIONS);

    for (String command : List.of("mirror", "backup", "import-rabbitmq")) {
      assertEquals(
          (command.equals("mirror") ? "-Xmx777m " : "") + SERVER_OPTIONS,
          serverOptionsOf("castellan " + command),
          command);
    }
  }

  @Test
  void checkLearnsOfTheImagesJmxPortWithoutOpeningIt() throws Exception {
    release.environment.put("JMX_PORT", "7777");

    assertEquals("", serverOptionsOf("castellan check --from-env"));
    assertTrue(
        release
            .variables()
            .lines()
            .anyMatch(line -> line.matches(".*CASTELLAN_OPTS=.*port=7777 .*authenticate=false.*")));
  }

  @Test
  void optionsThatAreMeantForAToolReachIt() throws Exception {
    release.environment.put("CASTELLAN_OPTS", SERVER_OPTIONS);
    release.startDaemon("castellan", "start");

    assertEquals("-Xmx777m", serverOptionsOf("castellan mirror"));
    release.environment.put("CASTELLAN_OPTS", "-Xmx777m");
    assertEquals("-Xmx777m", serverOptionsOf("castellan mirror"));
    release.environment.putAll(Map.of("KAFKA_HEAP_OPTS", "-Xms500m -Xmx777m", "JMX_PORT", "7778"));
    assertEquals(
        "-Xmx777m -Dcom.sun.management.jmxremote.port=7778", serverOptionsOf("kafka-topics.sh"));
    release.environment.putAll(Map.of("KAFKA_HEAP_OPTS", "-Xmx777m", "JMX_PORT", ""));
    assertEquals("-Xmx777m", serverOptionsOf("connect-distributed.sh worker.properties"));
    release.environment.put("CASTELLAN_TOOL_OPTS", SERVER_OPTIONS);
    for (String tool : List.of("castellan topic list", "kafka-topics.sh", "rabbitmqctl status")) {
      assertEquals(SERVER_OPTIONS, serverOptionsOf(tool), tool);
    }
  }

  @Test
  void commandsUseTheClassArchiveAndTheOptimizingCompilerForRecords() throws Exception {
    release.succeed("castellan", "version");

    release.succeed("castellan", "consume", "t");

    assertTrue(release.arguments().containsAll(List.of("-XX:TieredStopAtLevel=4", "consume", "t")));
    assertTrue(release.arguments().stream().anyMatch(word -> word.startsWith("-XX:AOTCache=")));
  }

  @Test
  void otherSpellingOfConsumeGetsTheSameOptions() throws Exception {
    release.succeed("castellan", "consume", "t");
    List<String> expected = release.arguments();

    release.succeed("castellan", "topic", "consume", "t");

    assertEquals(expected, release.arguments());
  }

  @Test
  void commandLearnsThatItsInputIsClosed() throws Exception {
    String flag = "-Dcastellan.stdin.closed=true";
    release.succeed("castellan", "produce", "t");
    assertFalse(release.arguments().contains(flag));

    Path script = release.home.resolve("bin/closed");
    Files.writeString(script, "#!/bin/sh\nexec \"${0%/*}/castellan\" produce t <&-\n");
    assertTrue(script.toFile().setExecutable(true));
    release.succeed("closed");
    assertTrue(release.arguments().contains(flag));
  }

  private String serverOptionsOf(String command) throws Exception {
    release.succeed(command.split(" "));
    return String.join(
        " ", release.arguments().stream().filter(word -> word.matches("-[^/]*777[^/]*")).toList());
  }
}
