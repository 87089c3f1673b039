package io.castellan.server.scripts;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.scripts.ShellScriptRunner.ScriptResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks the Java command lines that the client tool launchers build. The {@code java} command is
 * replaced by a script that prints its arguments. Each Apache release is replaced by one
 * placeholder jar that is named after the release.
 */
class ClientToolLaunchersTest {
  private static final int TOOL_EXIT_CODE = 7;

  @TempDir static Path dir;
  private static Path home;

  @BeforeAll
  static void install() throws IOException {
    home = dir.toRealPath().resolve("my castellan");
    Path tools = Files.createDirectories(home.resolve("tools"));
    ShellScriptRunner.install(home);
    try (Stream<Path> files = Files.list(home.resolve("libexec/tools"))) {
      for (Path file : files.toList()) {
        String name = String.valueOf(file.getFileName());
        if (name.endsWith(".lock")) {
          String release = name.replace(".lock", "");
          Files.writeString(file, "jar " + "a".repeat(64) + " 1 group:" + release + ":1\n");
          Files.writeString(tools.resolve(release + "-1-" + "a".repeat(12) + ".jar"), "x");
        }
      }
    }
    Files.createDirectories(dir.resolve("java/bin"));
    Files.writeString(dir.resolve("java/release"), "JAVA_VERSION=\"25.0.1\"\n");
    String echo = "#!/bin/sh\nprintf '%s\\n' \"$@\"\nexit " + TOOL_EXIT_CODE + "\n";
    assertTrue(Files.writeString(dir.resolve("java/bin/java"), echo).toFile().setExecutable(true));
    assertTrue(
        Files.writeString(home.resolve("bin/kafka-server-start.sh"), echo).toFile().canExecute());
  }

  @ParameterizedTest
  @CsvSource({
    "kafka-topics.sh --bootstrap-server b --list, kafka-4.4.0, org.apache.kafka.tools.TopicCommand",
    "kafka-topics.sh --list --zookeeper z, kafka-2.7.2, kafka.admin.TopicCommand",
    "kafka-topics.sh --list --zookeeper=z, kafka-2.7.2, kafka.admin.TopicCommand",
    "kafka-topics.sh -list -zookeeper z, kafka-2.7.2, kafka.admin.TopicCommand",
    "kafka-topics.sh --topic zookeeper, kafka-4.4.0, org.apache.kafka.tools.TopicCommand",
    "kafka-console-producer.sh --broker-list b, kafka-3.9.2, kafka.tools.ConsoleProducer",
    "kafka-log-dirs.sh --broker-list 1, kafka-4.4.0, org.apache.kafka.tools.LogDirsCommand",
    "kafka-console-consumer.sh --whitelist t --zookeeper z, kafka-1.1.1,"
        + " kafka.tools.ConsoleConsumer",
    "kafka-console-consumer.sh --formatter=kafka.tools.NoOpMessageFormatter, kafka-3.9.2,"
        + " org.apache.kafka.tools.consumer.ConsoleConsumer",
    "kafka-acls.sh --authorizer-properties a=b, kafka-3.9.2, kafka.admin.AclCommand",
    "zkCli.sh ls /, zookeeper-3.9.6, org.apache.zookeeper.ZooKeeperMain",
    "zookeeper-shell.sh z ls /, zookeeper-3.9.6, org.apache.zookeeper.ZooKeeperMain",
    "kafka-run-class.sh kafka.tools.GetOffsetShell --broker-list b, kafka-3.9.2,"
        + " org.apache.kafka.tools.GetOffsetShell",
    "kafka-run-class.sh kafka.tools.DumpLogSegments, kafka-4.4.0,"
        + " org.apache.kafka.tools.DumpLogSegments",
    "kafka-run-class.sh org.apache.zookeeper.Version, zookeeper-3.9.6,"
        + " org.apache.zookeeper.Version",
    "kafka-run-class.sh org.apache.kafka.streams.examples.pipe.PipeDemo, streams-4.3.1,"
        + " org.apache.kafka.streams.examples.pipe.PipeDemo",
    "trogdor.sh agent-client status, trogdor-4.3.1, org.apache.kafka.trogdor.agent.AgentClient",
    "connect-internal-topics.sh create, connect-4.4.0, org.apache.kafka.tools.ConnectInternalTopics",
    "kafka-metadata-shell.sh --snapshot s, shell-4.4.0, org.apache.kafka.shell.MetadataShell",
    "kafka-run-class.sh -name n -Da=b com.example.Main --zookeeper z, kafka-4.4.0,"
        + " com.example.Main",
  })
  void launcherSelectsTheApacheReleaseThatSupportsTheGivenOptions(
      String commandLine, String release, String mainClass) throws Exception {
    List<String> command = javaArguments(Map.of(), commandLine.split(" "));

    assertTrue(classPath(command).contains("/tools/" + release + "-1-"), command::toString);
    assertTrue(command.contains(mainClass), command::toString);
  }

  @Test
  void passesArgumentsUnchangedWhenCalledThroughSymlinkWithAnotherName() throws Exception {
    Path link =
        Files.createSymbolicLink(dir.resolve("topics"), home.resolve("bin/kafka-topics.sh"));

    List<String> command = javaArguments(Map.of(), link.toString(), "a b", "*", "", "$HOME");

    assertEquals(
        List.of("org.apache.kafka.tools.TopicCommand", "a b", "*", "", "$HOME"),
        command.subList(command.size() - 5, command.size()));
  }

  @Test
  void kafkaToolsHonorStandardKafkaEnvironmentVariables() throws Exception {
    List<String> command =
        javaArguments(
            Map.of(
                "KAFKA_HEAP_OPTS", "-Xms1g -Xmx1g",
                "KAFKA_OPTS", "-Da=1\n  *",
                "KAFKA_LOG4J_OPTS", "-Dlog4j.configuration=file:x",
                "KAFKA_JVM_PERFORMANCE_OPTS", "-XX:+UseZGC",
                "JMX_PORT", "1234",
                "CLASSPATH", "/my jars/*"),
            "kafka-console-consumer.sh");

    assertTrue(
        command.containsAll(
            List.of(
                "-Xms1g",
                "-Xmx1g",
                "-Da=1",
                "*",
                "-Dlog4j.configuration=file:x",
                "-XX:+UseZGC",
                "-Dcom.sun.management.jmxremote.port=1234")),
        command::toString);
    assertFalse(command.contains("-Xmx512m"));
    assertTrue(classPath(command).startsWith("/my jars/*:"));
  }

  @Test
  void toolsGetTheJarsAddedToLibsButNeverTheServers() throws Exception {
    Path libs = Files.createDirectories(home.resolve("libs"));
    Path entryPoints = Files.writeString(libs.resolve("castellan-entry-points.jar"), "");
    Path added = Files.writeString(libs.resolve("login.jar"), "");
    String given = "/a:" + libs + "/*:" + entryPoints + ":/lib/castellan-server.jar";

    String path = classPath(javaArguments(Map.of("CLASSPATH", given), "kafka-topics.sh"));

    assertTrue(path.startsWith("/a:" + home + "/libexec/") && path.endsWith(":" + added), path);
    assertFalse(path.contains("castellan-entry-points"), path);
  }

  @ParameterizedTest
  @CsvSource({
    "kafka-topics.sh, tools-log4j2.yaml",
    "kafka-mirror-maker.sh, tools-log4j.properties",
    "connect-standalone.sh worker.properties, connect-log4j2.yaml"
  })
  void sampleLoggingFileAppliesOnceItIsEdited(String commandLine, String name) throws Exception {
    Path sample = home.resolve("config/" + name);
    String text = Files.readString(sample);
    // The launcher tells a release's logging library by its jars.
    Path lock = home.resolve("libexec/tools/kafka-3.9.2.lock");
    Files.writeString(home.resolve("tools/reload4j-1-" + "a".repeat(12) + ".jar"), "x");
    Files.writeString(
        lock, "jar " + "a".repeat(64) + " 1 g:reload4j:1\n", StandardOpenOption.APPEND);
    assertFalse(javaArguments(Map.of(), commandLine.split(" ")).toString().contains("" + sample));

    // The sample of release 0.5 named another page.
    Files.writeString(sample, text.replace("/reference/", "/"));
    assertFalse(javaArguments(Map.of(), commandLine.split(" ")).toString().contains("" + sample));

    Files.writeString(sample, text.replaceAll("WARN|INFO", "DEBUG"));

    assertTrue(javaArguments(Map.of(), commandLine.split(" ")).toString().contains("" + sample));
  }

  @Test
  void zkCliHonorsZooKeeperEnvironmentVariablesAndConfigDirectory() throws Exception {
    Path conf = Files.createDirectories(dir.resolve("my conf"));
    Files.writeString(conf.resolve("java.env"), "JVMFLAGS=\"-Db=2 $JVMFLAGS\"\n");
    Files.writeString(conf.resolve("logback.xml"), "");

    List<String> command =
        javaArguments(
            Map.of(
                "ZOOCFGDIR", conf.toString(),
                "ZK_CLIENT_HEAP", "99",
                "CLIENT_JVMFLAGS", "-Da=1",
                "ZOO_LOG4J_PROP", "DEBUG,CONSOLE"),
            "zkCli.sh");

    assertTrue(Collections.indexOfSubList(command, List.of("-Xmx99m", "-Da=1", "-Db=2")) > 0);
    assertTrue(command.contains("-Dzookeeper.console.threshold=DEBUG"));
    assertTrue(command.contains("-Dlogback.configurationFile=" + conf.resolve("logback.xml")));
  }

  @Test
  void kafkaRunClassStartsCastellanWhenAskedToRunKafkaBroker() throws Exception {
    assertEquals(
        List.of("-daemon", "server.properties"),
        javaArguments(
            Map.of(), "kafka-run-class.sh", "-daemon", "kafka.Kafka", "server.properties"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "remove",
        "list kafka-4.4.0",
        "install kafka-9",
        "install --dir",
        "install --dir=",
        "install --dir a:b",
        "install --system --dir d",
        "lock --system"
      })
  void castellanToolsScriptRejectsInvalidArguments(String arguments) throws Exception {
    ScriptResult result = run(Map.of(), ("castellan tools " + arguments).split(" "));

    assertEquals(2, result.exitCode());
    assertEquals("", result.out());
    assertEquals(1, result.err().lines().count(), result.err());
  }

  /** The container image links only bin/ into the directories of the images that it replaces. */
  @Test
  void scriptsWorkThroughALinkToBin() throws Exception {
    Path elsewhere = Files.createDirectory(dir.resolve("elsewhere"));
    Path bin = Files.createSymbolicLink(elsewhere.resolve("bin"), home.resolve("bin"));
    ShellScriptRunner linked = new ShellScriptRunner(bin, dir);
    Map<String, String> environment =
        Map.of("JAVA_HOME", dir + "/java", "HOME", "", "XDG_CACHE_HOME", "");

    assertEquals(TOOL_EXIT_CODE, linked.run(environment, "kafka-topics.sh").exitCode());
    assertEquals(0, linked.run(environment, "castellan", "tools", "list").exitCode());
  }

  @Test
  void helperScriptsOfEarlierReleasesKeepTheirPaths() throws Exception {
    Path copy =
        Files.writeString(
            home.resolve("bin/edited.sh"),
            "#!/usr/bin/env bash\n. \"${0%/*}/castellan-env.sh\" && echo \"$CASTELLAN_HOME\"\n");
    assertTrue(copy.toFile().setExecutable(true));

    assertEquals(new ScriptResult(0, home + "\n", ""), run(Map.of(), "edited.sh"));
    assertEquals(
        run(Map.of(), "castellan", "tools", "list"), run(Map.of(), "castellan-tools.sh", "list"));
  }

  @Test
  void listCommandShowsInstalledApacheReleasesAndTheirTools() throws Exception {
    List<String> lines = run(Map.of(), "castellan", "tools", "list").out().lines().toList();

    assertTrue(lines.contains("kafka-2.7.2 (0 MB): installed in " + home.resolve("tools")));
    assertTrue(lines.contains("  kafka-reassign-partitions.sh with --zookeeper"), lines::toString);
  }

  @Test
  void everyListedClientToolHasScriptAndDocumentation() throws IOException {
    Path bin = ShellScriptRunner.projectBin();
    String manual = Files.readString(bin.resolveSibling("docs/reference/tools.md"));
    Set<String> withoutDefault = new TreeSet<>();
    Set<String> withDefault = new TreeSet<>();
    for (String row : Files.readAllLines(bin.resolveSibling("libexec/tools/tools.txt"))) {
      if (!row.startsWith("#")) {
        String[] columns = row.split(" +", -1);
        assertTrue(Files.isExecutable(bin.resolve(columns[0])), row);
        assertTrue(Files.exists(bin.resolveSibling("libexec/tools/" + columns[1] + ".lock")), row);
        assertTrue(manual.contains(columns[0]) && manual.contains(columns[1]), row);
        (columns.length == 4 ? withDefault : withoutDefault).add(columns[0]);
      }
    }

    withoutDefault.removeAll(withDefault);
    assertEquals(Set.of(), withoutDefault);
  }

  private static List<String> javaArguments(Map<String, String> environment, String... command)
      throws Exception {
    ScriptResult result = run(environment, command);
    assertEquals("", result.err());
    assertEquals(TOOL_EXIT_CODE, result.exitCode());
    return new ArrayList<>(result.out().lines().toList());
  }

  private static ScriptResult run(Map<String, String> environment, String... command)
      throws Exception {
    Map<String, String> all = new HashMap<>(environment);
    all.putAll(Map.of("JAVA_HOME", dir + "/java", "HOME", "", "XDG_CACHE_HOME", ""));
    return new ShellScriptRunner(home.resolve("bin"), dir).run(all, command);
  }

  private static String classPath(List<String> command) {
    return command.get(command.indexOf("-cp") + 1);
  }
}
