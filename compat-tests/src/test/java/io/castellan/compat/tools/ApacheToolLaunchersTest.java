package io.castellan.compat.tools;

import static io.castellan.compat.harness.JavaCommandBuilder.LIGHTWEIGHT_OPTIONS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.compat.harness.BinScriptsFixture;
import io.castellan.compat.harness.CastellanLauncher;
import io.castellan.compat.harness.CliToolResult;
import io.castellan.compat.harness.SingleBroker;
import io.castellan.testing.FreePorts;
import io.castellan.testing.FullMatrix;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the scripts that launch Apache's client tools. The scripts download the real Apache jars at
 * pinned versions.
 */
class ApacheToolLaunchersTest {
  private static final Pattern BROKEN_CLASS_PATH =
      Pattern.compile(
          "SLF4J|log4j:(WARN|ERROR)|StatusLogger|NoClassDefFound|ClassNotFound|NoSuchMethod");

  @TempDir static Path dir;
  private static BinScriptsFixture scripts;

  @BeforeAll
  static void install() throws IOException {
    scripts = RunningCliToolScript.install(dir.resolve("castellan"));
  }

  @Test
  void zooKeeperShellsReadTheBrokerRegistration() throws Exception {
    try (SingleBroker servers = startServers("shells")) {
      CliToolResult zkCli = run("", "zkCli.sh -server " + servers.connect() + " get /missing");
      assertEquals(1, zkCli.exitCode());
      assertTrue(zkCli.err().contains("Node does not exist: /missing"), zkCli.err());

      CliToolResult shell = run("ls /brokers\n", "zookeeper-shell.sh " + servers.connect());
      // Another thread of the shell prints the connection's event, also in the middle of a line.
      String output = shell.out().replaceAll("\\n(WATCHER::|WatchedEvent .*)\\n", "");
      assertTrue(output.lines().anyMatch("[ids, seqid, topics]"::equals), shell.out());
      assertEquals("", shell.err());
    }
  }

  @Test
  @FullMatrix
  void consoleToolsProduceAndConsumeWithBothLegacyAndCurrentOptions() throws Exception {
    try (SingleBroker servers = startServers("tutorial")) {
      String zooKeeper = " --topic t --zookeeper " + servers.connect();
      String broker = " --topic t --bootstrap-server " + servers.bootstrap();
      String consume = "kafka-console-consumer.sh --from-beginning --max-messages 2";
      run("", "kafka-topics.sh --create --partitions 1 --replication-factor 1" + zooKeeper);
      run("old\n", "kafka-console-producer.sh --topic t --broker-list " + servers.bootstrap());
      run("new\n", "kafka-console-producer.sh" + broker);

      assertEquals(List.of("old", "new"), run("", consume + zooKeeper).lines());
      assertEquals(List.of("old", "new"), run("", consume + broker).lines());
    }
  }

  @Test
  void toolOfAnOldReleaseLogsInWithSasl() throws Exception {
    String login = "org.apache.kafka.common.security.plain.PlainLoginModule required ";
    String address = "127.0.0.1:" + FreePorts.free();
    int port = FreePorts.free();
    String listeners = "listeners=PLAINTEXT://127.0.0.1:" + port + ",SASL_PLAINTEXT://" + address;
    List<String> config =
        List.of(
            listeners,
            "advertised." + listeners,
            "sasl.enabled.mechanisms=PLAIN",
            "listener.name.sasl_plaintext.plain.sasl.jaas.config=" + login + "user_alice=secret;");
    Path client =
        Files.write(
            dir.resolve("sasl.properties"),
            List.of(
                "security.protocol=SASL_PLAINTEXT",
                "sasl.mechanism=PLAIN",
                "sasl.jaas.config=" + login + "username=alice password=secret;"));
    Path data = Files.createDirectory(dir.resolve("sasl"));
    try (var _ =
        SingleBroker.castellan(data, FreePorts.free(), port, config, LIGHTWEIGHT_OPTIONS)) {
      // Only Kafka 2.7.2 has --force.
      CliToolResult result =
          run(
              "",
              "kafka-topics.sh --force --create --topic t --bootstrap-server %s --command-config %s"
                  .formatted(address, client));

      assertEquals(List.of("Created topic t."), result.lines(), result::toString);
    }
  }

  /**
   * A tool's launcher script chooses which Apache release to run from the command-line options.
   * This test also checks that the help text of the chosen release lists those options.
   */
  @TestFactory
  @FullMatrix
  Stream<DynamicTest> everyToolListedInToolsTxtPrintsItsHelp() throws IOException {
    return Files.readAllLines(CastellanLauncher.home().resolve("libexec/tools/tools.txt")).stream()
        .filter(row -> !row.matches("#.*|.* renamed|(kafka-run-class|zkCli|zookeeper-shell).*"))
        .map(row -> List.of(row.split(" +")))
        .map(row -> DynamicTest.dynamicTest(row.get(0) + " " + row.get(1), () -> checkHelp(row)));
  }

  private static void checkHelp(List<String> row) throws Exception {
    List<String> options = row.stream().skip(4).filter(word -> word.startsWith("--")).toList();
    String selector = options.isEmpty() ? "" : " " + options.get(0) + " x";
    CliToolResult result = run("", row.get(0) + selector + " --help");
    if (result.err().contains("help is not a recognized option")) {
      // Some old tools print their help only when a required option is missing.
      result = run("", row.get(0) + selector);
    }

    String help = result.out() + result.err();
    assertTrue(Pattern.compile("(?i)usage|Option +Description").matcher(help).find(), help);
    options.forEach(option -> assertTrue(help.contains(option), option + " in " + help));
  }

  private static SingleBroker startServers(String name) throws IOException {
    return SingleBroker.castellan(Files.createDirectory(dir.resolve(name)), List.of());
  }

  private static CliToolResult run(String input, String commandLine) throws Exception {
    Map<String, String> environment = new HashMap<>();
    environment.put("KAFKA_JVM_PERFORMANCE_OPTS", "-XX:TieredStopAtLevel=1");
    String settings = System.getProperty("castellan.maven.settings", "");
    if (Files.isRegularFile(Path.of(settings))) {
      environment.put("CASTELLAN_MAVEN_SETTINGS", settings);
    }
    String[] words = commandLine.split(" ", 2);
    List<String> command = scripts.command(words[0], words[1].split(" "));
    try (RunningCliToolScript launcher =
        RunningCliToolScript.start(dir, environment, input, command)) {
      CliToolResult result = launcher.awaitExit();
      assertFalse(BROKEN_CLASS_PATH.matcher(result.out() + result.err()).find(), result::toString);
      return result;
    }
  }
}
