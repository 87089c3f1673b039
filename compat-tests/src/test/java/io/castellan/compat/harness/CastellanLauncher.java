package io.castellan.compat.harness;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.castellan.server.cli.Terminal;
import io.castellan.server.tool.commandtree.CommandTree;
import io.castellan.testing.FreePorts;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Starts Castellan from config files and a command line, as users do.
 *
 * <p>By default, a node runs in the test's JVM or from the class path of the build, as {@link
 * NodePlacement} decides. If the {@code castellan.command} system property names a start script
 * ({@code bin/castellan}), that script is run instead. The script uses its class data sharing
 * archive and its own JVM options, not {@link JavaCommandBuilder#LIGHTWEIGHT_OPTIONS}.
 *
 * <p>With {@code castellan.subject=stock}, this class starts Apache ZooKeeper 3.9.6 or Apache Kafka
 * 3.4.1 instead of Castellan. That checks that a test also passes on the Apache servers.
 *
 * <p>In {@link MetadataMode KRaft mode}, the ZooKeeper server of a Kafka test is a controller.
 */
public final class CastellanLauncher {
  static final String MAIN_CLASS = "io.castellan.server.Castellan";

  private static final String RABBITMQ_MAIN_CLASS = "io.castellan.server.main.RabbitServer";

  private static final Duration START_TIMEOUT = Duration.ofSeconds(60);

  static final boolean USE_APACHE = System.getProperty("castellan.subject", "").equals("stock");

  private CastellanLauncher() {}

  /**
   * Starts only the ZooKeeper server, with the same files as {@link
   * ApacheServerLauncher#zooKeeper(ApacheRelease, Path, int, String...)}.
   */
  public static TestServer zooKeeper(Path directory, int port, String... lines) {
    return zooKeeper(directory, port, List.of(lines), JavaCommandBuilder.LIGHTWEIGHT_OPTIONS);
  }

  /** Starts only the ZooKeeper server, with the given JVM options. */
  public static TestServer zooKeeper(
      Path directory, int port, List<String> lines, List<String> jvmOptions) {
    if (MetadataMode.isKraft()) {
      return KraftStandIn.controller(directory, port, lines, jvmOptions);
    }
    if (USE_APACHE) {
      return ApacheServerLauncher.zooKeeper(
          ApacheRelease.ZOOKEEPER_3_9_6, directory, port, lines, jvmOptions);
    }
    return zooKeeper(ApacheServerLauncher.zooCfg(directory, port, lines), port, jvmOptions);
  }

  /**
   * Starts only the ZooKeeper server from an existing zoo.cfg, which the server may have rewritten.
   */
  public static TestServer zooKeeper(Path zooCfg, int port, List<String> jvmOptions) {
    if (USE_APACHE) {
      return ApacheServerLauncher.zooKeeper(
          ApacheRelease.ZOOKEEPER_3_9_6, zooCfg, port, jvmOptions);
    }
    return start(
        zooCfg.resolveSibling(""),
        ReadinessProbe.zooKeeper(port),
        jvmOptions,
        "--zoo-cfg",
        zooCfg.toString());
  }

  /** Starts only the broker, connected to an external ZooKeeper. */
  public static TestServer kafka(
      Path directory, int port, String zooKeeperConnect, String... lines) {
    return kafka(
        directory, port, zooKeeperConnect, List.of(lines), JavaCommandBuilder.LIGHTWEIGHT_OPTIONS);
  }

  /** Starts only the broker, with the given JVM options. */
  public static TestServer kafka(
      Path directory,
      int port,
      String zooKeeperConnect,
      List<String> lines,
      List<String> jvmOptions) {
    Path properties =
        ApacheServerLauncher.serverProperties(directory, port, zooKeeperConnect, lines);
    if (MetadataMode.isKraft()) {
      return KraftStandIn.broker(properties, port, jvmOptions);
    }
    if (USE_APACHE) {
      return ApacheServerLauncher.kafka(
          ApacheRelease.KAFKA_3_4_1, properties, ReadinessProbe.kafka(port), jvmOptions);
    }
    return start(
        directory,
        ReadinessProbe.kafka(port),
        jvmOptions,
        "--server-properties",
        properties.toString());
  }

  /**
   * Starts ZooKeeper and the broker in one process, using the same directories as the two Apache
   * servers would.
   */
  public static TestServer combined(
      Path directory,
      int zooKeeperPort,
      int kafkaPort,
      List<String> lines,
      List<String> jvmOptions) {
    List<String> options = writeConfigs(directory, zooKeeperPort, kafkaPort, lines);
    if (MetadataMode.isKraft()) {
      return KraftStandIn.combined(
          KafkaServer.CASTELLAN,
          directory.resolve("kafka/server.properties"),
          kafkaPort,
          jvmOptions);
    }
    return start(
        directory,
        ReadinessProbe.zooKeeper(zooKeeperPort).and(ReadinessProbe.kafka(kafkaPort)),
        jvmOptions,
        options.toArray(String[]::new));
  }

  /** Starts {@code castellan run} with options whose paths are absolute. */
  public static TestServer run(Path directory, ReadinessProbe ready, List<String> options) {
    return start(
        directory, ready, JavaCommandBuilder.LIGHTWEIGHT_OPTIONS, options.toArray(String[]::new));
  }

  /** Starts a KRaft node in the directory of an existing server.properties. */
  static TestServer kraft(Path properties, ReadinessProbe ready, List<String> jvmOptions) {
    return start(
        properties.resolveSibling(""),
        ready,
        jvmOptions,
        "--server-properties",
        properties.toString());
  }

  /**
   * Starts both servers as {@link #combined} does, through a command such as {@code unshare}.
   *
   * @param wrapper a command that ends by executing its further arguments
   */
  public static TestServer combinedUnder(
      List<String> wrapper, Path directory, int kafkaPort, List<String> lines) {
    List<String> options = writeConfigs(directory, FreePorts.free(), kafkaPort, lines);
    return runUnder(wrapper, directory, ReadinessProbe.kafka(kafkaPort), options);
  }

  /** Starts {@code castellan run} in a directory, through a command as {@link #combinedUnder}. */
  public static TestServer runUnder(
      List<String> wrapper, Path directory, ReadinessProbe ready, List<String> options) {
    List<String> arguments = new ArrayList<>(List.of("run"));
    arguments.addAll(options);
    List<String> command = new ArrayList<>(wrapper);
    command.addAll(
        JavaCommandBuilder.command(
            JavaCommandBuilder.LIGHTWEIGHT_OPTIONS, classPath(), MAIN_CLASS, arguments));
    return TestServer.start("castellan", command, directory, Map.of(), ready, START_TIMEOUT)
        .withLogErrorCheck(ServerLogErrorScanner.of());
  }

  /**
   * Writes zoo.cfg and server.properties, and returns the command-line options that pass both files
   * to Castellan.
   */
  static List<String> writeConfigs(
      Path directory, int zooKeeperPort, int kafkaPort, List<String> lines) {
    Path cfg =
        ApacheServerLauncher.zooCfg(
            SingleBroker.subdirectory(directory, "zookeeper"), zooKeeperPort, List.of());
    Path properties =
        ApacheServerLauncher.serverProperties(
            SingleBroker.subdirectory(directory, "kafka"),
            kafkaPort,
            "127.0.0.1:" + zooKeeperPort,
            lines);
    return List.of("--zoo-cfg", cfg.toString(), "--server-properties", properties.toString());
  }

  /** Returns the root of the source tree in which these classes were built. */
  public static Path home() {
    Path target = TestResourceLocator.classes().getParent();
    Path module = target == null ? null : target.getParent();
    Path home = module == null ? null : module.getParent();
    if (home == null) {
      throw new IllegalStateException(
          "Cannot find the source tree above " + TestResourceLocator.classes());
    }
    return home;
  }

  private static TestServer start(
      Path directory, ReadinessProbe ready, List<String> jvmOptions, String... arguments) {
    List<String> commandLine = new ArrayList<>(List.of("run"));
    commandLine.addAll(List.of(arguments));
    String script = System.getProperty("castellan.command", "");
    if (!script.isEmpty()) {
      commandLine.add(0, script);
      return TestServer.start(
              "castellan",
              commandLine,
              directory,
              Map.of(
                  "CASTELLAN_OPTS",
                  jvmOptions.equals(JavaCommandBuilder.LIGHTWEIGHT_OPTIONS)
                      ? ""
                      : String.join(" ", jvmOptions)),
              ready,
              START_TIMEOUT)
          .withLogErrorCheck(ServerLogErrorScanner.of());
    }
    Map<String, String> properties =
        NodePlacement.propertiesInJvm(jvmOptions, commandLine.contains("--server-properties"));
    if (properties != null) {
      return new TestServer(
              "castellan",
              directory,
              log -> new InJvmNode(List.of(arguments), properties, log),
              ready,
              START_TIMEOUT)
          .withLogErrorCheck(ServerLogErrorScanner.of());
    }
    return start(classPath(), directory, ready, jvmOptions, commandLine);
  }

  /** Starts Castellan's main class in a new JVM with the given class path. */
  static TestServer start(
      String classPath,
      Path directory,
      ReadinessProbe ready,
      List<String> jvmOptions,
      List<String> arguments) {
    List<String> command =
        JavaCommandBuilder.command(flags(jvmOptions), classPath, MAIN_CLASS, arguments);
    return TestServer.start("castellan", command, directory, Map.of(), ready, START_TIMEOUT)
        .withLogErrorCheck(ServerLogErrorScanner.of());
  }

  /** Starts {@code castellan console} on a loopback port. */
  public static TestServer console(Path directory, int port, String... options) {
    List<String> arguments = new ArrayList<>(List.of(options));
    arguments.add("--listener=127.0.0.1:" + port);
    List<String> command =
        JavaCommandBuilder.command(
            flags(JavaCommandBuilder.LIGHTWEIGHT_OPTIONS),
            classPath(),
            "io.castellan.server.main.ConsoleMain",
            arguments);
    return TestServer.start(
            "castellan",
            command,
            directory,
            Map.of(),
            ReadinessProbe.http(port, "/health/ready"),
            START_TIMEOUT)
        .withLogErrorCheck(ServerLogErrorScanner.of());
  }

  /** Starts the main class of {@code bin/rabbitmq-server}, which its environment configures. */
  public static TestServer rabbitMqServer(
      Path directory, Map<String, String> environment, ReadinessProbe ready) {
    String script = System.getProperty("castellan.command", "");
    List<String> flags = flags(JavaCommandBuilder.LIGHTWEIGHT_OPTIONS);
    List<String> command =
        script.isEmpty()
            ? JavaCommandBuilder.command(flags, classPath(), RABBITMQ_MAIN_CLASS, List.of())
            : List.of(Path.of(script).resolveSibling("rabbitmq-server").toString());
    return TestServer.start("castellan", command, directory, environment, ready, START_TIMEOUT)
        .withLogErrorCheck(ServerLogErrorScanner.of());
  }

  static List<String> flags(List<String> jvmOptions) {
    List<String> flags = new ArrayList<>(jvmOptions);
    if (jvmOptions.equals(JavaCommandBuilder.LIGHTWEIGHT_OPTIONS)) {
      // Make Netty's leak detector track every buffer, without a stack trace for each access.
      flags.add("-Dio.netty.leakDetection.level=paranoid");
      flags.add("-Dio.netty.leakDetection.targetRecords=0");
    }
    flags.add("-Dcastellan.tls.provider=" + System.getProperty("castellan.tls.provider", "auto"));
    return flags;
  }

  /** Runs a Castellan command-line tool, such as {@code lag}, and waits for it to exit. */
  public static CliToolResult tool(String... arguments) {
    if (NodePlacement.isInJvm()) {
      return toolInJvm(List.of(arguments), "", Map.of());
    }
    List<String> command =
        JavaCommandBuilder.command(
            JavaCommandBuilder.LIGHTWEIGHT_OPTIONS,
            classPath(),
            "io.castellan.server.main.KafkaTools",
            List.of(arguments));
    try {
      Path errors = Files.createTempFile("castellan-tool-", ".log");
      Process process = new ProcessBuilder(command).redirectError(errors.toFile()).start();
      process.getOutputStream().close();
      String out = new String(process.getInputStream().readAllBytes(), UTF_8);
      CliToolResult run = new CliToolResult(process.waitFor(), out, Files.readString(errors), "");
      Files.delete(errors);
      return run;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  /** Runs a {@code castellan} command in this JVM, between pipes. */
  public static CliToolResult toolInJvm(
      List<String> arguments, String input, Map<String, String> environment) {
    var out = new ByteArrayOutputStream();
    var err = new ByteArrayOutputStream();
    var terminal =
        new Terminal(
            new ByteArrayInputStream(input.getBytes(UTF_8)),
            new PrintStream(out, true, UTF_8),
            new PrintStream(err, true, UTF_8),
            false,
            false);
    try {
      int exitCode = CommandTree.run(arguments, terminal, environment);
      return new CliToolResult(exitCode, out.toString(UTF_8), err.toString(UTF_8), "");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  /** Starts a command of {@code bin/castellan}, such as {@code mirror}, without waiting for it. */
  public static TestServer startTool(Path directory, String... arguments) {
    String script = System.getProperty("castellan.command", "");
    List<String> command =
        new ArrayList<>(
            script.isEmpty()
                ? JavaCommandBuilder.command(
                    JavaCommandBuilder.LIGHTWEIGHT_OPTIONS,
                    classPath(),
                    "io.castellan.server.main.KafkaTools",
                    List.of())
                : List.of(script));
    command.addAll(List.of(arguments));
    return TestServer.start(arguments[0], command, directory, Map.of(), () -> true, START_TIMEOUT);
  }

  /** Returns the Castellan server's class path. */
  static String classPath() {
    Path file =
        Path.of(
            System.getProperty(
                "castellan.classpath.file",
                TestResourceLocator.classes().resolveSibling("castellan.classpath").toString()));
    try {
      return Files.readString(file).strip();
    } catch (IOException e) {
      throw new UncheckedIOException(
          "Cannot read the server's class path file; run the Maven build first", e);
    }
  }
}
