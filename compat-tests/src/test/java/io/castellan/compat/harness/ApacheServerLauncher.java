package io.castellan.compat.harness;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Starts Apache ZooKeeper and Kafka servers on 127.0.0.1, with mostly default configs apart from
 * directories and ports.
 */
public final class ApacheServerLauncher {
  /**
   * The server startup timeout. It is long because an Apache Kafka broker can take a minute to
   * start on a heavily loaded machine.
   */
  private static final Duration START_TIMEOUT = Duration.ofMinutes(3);

  /** An arbitrary KRaft cluster id. */
  private static final String CLUSTER_ID = "Q2FzdGVsbGFuLUJlbmNoLQ";

  private ApacheServerLauncher() {}

  /**
   * Calls {@link #zooKeeper(ApacheRelease, Path, int, List, List)} with the {@link
   * JavaCommandBuilder#LIGHTWEIGHT_OPTIONS} options.
   */
  public static TestServer zooKeeper(
      ApacheRelease release, Path directory, int port, String... lines) {
    return zooKeeper(
        release, directory, port, List.of(lines), JavaCommandBuilder.LIGHTWEIGHT_OPTIONS);
  }

  /**
   * Starts a ZooKeeper server with {@code dataDir} at {@code directory/data}, using any existing
   * data.
   *
   * @param lines additional zoo.cfg lines
   */
  public static TestServer zooKeeper(
      ApacheRelease release,
      Path directory,
      int port,
      List<String> lines,
      List<String> jvmOptions) {
    return zooKeeper(release, zooCfg(directory, port, lines), port, jvmOptions);
  }

  /** Starts a ZooKeeper server from an existing zoo.cfg, which the server may have rewritten. */
  public static TestServer zooKeeper(
      ApacheRelease release, Path zooCfg, int port, List<String> jvmOptions) {
    List<String> flags = new ArrayList<>(jvmOptions);
    flags.addAll(release.jvmFlags("WARN"));
    return TestServer.start(
        release.id(),
        JavaCommandBuilder.command(
            flags,
            release.classPath(),
            "org.apache.zookeeper.server.quorum.QuorumPeerMain",
            List.of(zooCfg.toString())),
        zooCfg.resolveSibling(""),
        Map.of(),
        ReadinessProbe.zooKeeper(port),
        START_TIMEOUT);
  }

  /**
   * Calls {@link #kafka(ApacheRelease, Path, int, String, List, List)} with the {@link
   * JavaCommandBuilder#LIGHTWEIGHT_OPTIONS} options.
   */
  public static TestServer kafka(
      ApacheRelease release, Path directory, int port, String zooKeeperConnect, String... lines) {
    return kafka(
        release,
        directory,
        port,
        zooKeeperConnect,
        List.of(lines),
        JavaCommandBuilder.LIGHTWEIGHT_OPTIONS);
  }

  /**
   * Starts a ZooKeeper-mode broker (Kafka 3.9 or older) with {@code log.dirs} at {@code
   * directory/logs}, using any existing data.
   *
   * @param lines additional server.properties lines
   */
  public static TestServer kafka(
      ApacheRelease release,
      Path directory,
      int port,
      String zooKeeperConnect,
      List<String> lines,
      List<String> jvmOptions) {
    Path properties = serverProperties(directory, port, zooKeeperConnect, lines);
    return kafka(release, properties, ReadinessProbe.kafka(port), jvmOptions);
  }

  private static boolean usesSasl(Path properties) {
    try {
      return Files.readString(properties, ISO_8859_1).contains("SASL");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Starts a Kafka server in the directory of an existing server.properties. */
  static TestServer kafka(
      ApacheRelease release, Path properties, ReadinessProbe ready, List<String> jvmOptions) {
    List<String> flags = new ArrayList<>(jvmOptions);
    flags.addAll(release.jvmFlags("WARN"));
    // An agent makes the start slower.
    if (usesSasl(properties)) {
      flags.addAll(release.saslFlags());
    }
    return TestServer.start(
        release.id(),
        JavaCommandBuilder.command(
            flags, release.classPath(), "kafka.Kafka", List.of(properties.toString())),
        properties.resolveSibling(""),
        Map.of(),
        ready,
        START_TIMEOUT);
  }

  /**
   * Starts a broker in KRaft combined mode with {@code log.dirs} at {@code directory/logs},
   * formatting the directory if it does not exist.
   *
   * @param controllerPort the controller listener's port, used only by the server itself
   */
  public static TestServer kraft(
      ApacheRelease release,
      Path directory,
      int port,
      int controllerPort,
      List<String> jvmOptions) {
    return kraft(release, directory, port, controllerPort, List.of(), jvmOptions);
  }

  /** Starts a broker in KRaft combined mode, with additional server.properties lines. */
  public static TestServer kraft(
      ApacheRelease release,
      Path directory,
      int port,
      int controllerPort,
      List<String> lines,
      List<String> jvmOptions) {
    List<String> config =
        new ArrayList<>(
            List.of(
                "process.roles=broker,controller",
                "node.id=1",
                "controller.quorum.voters=1@127.0.0.1:" + controllerPort,
                "listeners=PLAINTEXT://127.0.0.1:"
                    + port
                    + ",CONTROLLER://127.0.0.1:"
                    + controllerPort,
                "advertised.listeners=PLAINTEXT://127.0.0.1:" + port,
                "controller.listener.names=CONTROLLER",
                "inter.broker.listener.name=PLAINTEXT",
                "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
                "log.dirs=" + directory.resolve("logs"),
                "offsets.topic.replication.factor=1",
                "offsets.topic.num.partitions=5",
                "transaction.state.log.replication.factor=1",
                "transaction.state.log.min.isr=1",
                "transaction.state.log.num.partitions=5",
                "share.coordinator.state.topic.replication.factor=1",
                "share.coordinator.state.topic.min.isr=1",
                "share.coordinator.state.topic.num.partitions=5",
                "group.initial.rebalance.delay.ms=0"));
    config.addAll(lines);
    Path properties = write(directory.resolve("server.properties"), config);
    if (!Files.exists(directory.resolve("logs"))) {
      format(release, directory, properties);
    }
    return kafka(release, properties, ReadinessProbe.kafka(port), jvmOptions);
  }

  /**
   * Starts a long-running program from a release, such as a Connect worker.
   *
   * @param directory the working directory, which also holds its log
   */
  public static TestServer startProgram(
      ApacheRelease release,
      String mainClass,
      List<String> arguments,
      Path directory,
      ReadinessProbe ready) {
    return startProgram(release, release.classPath(), mainClass, arguments, directory, ready);
  }

  /**
   * Starts a main class of this module on a release's class path, without waiting for readiness.
   */
  public static TestServer startProgram(
      ApacheRelease release, Class<?> mainClass, List<String> arguments, Path directory) {
    String classPath = release.classPath() + File.pathSeparator + TestResourceLocator.classes();
    return startProgram(release, classPath, mainClass.getName(), arguments, directory, () -> true);
  }

  /** Starts a broker that has a plug-in on its class path. */
  public static TestServer kafkaWithPlugin(
      ApacheRelease release, ApacheRelease plugin, Path properties, ReadinessProbe ready) {
    return startProgram(
        release,
        release.classPath() + File.pathSeparator + plugin.classPath(),
        "kafka.Kafka",
        List.of(properties.toString()),
        properties.resolveSibling(""),
        ready);
  }

  private static TestServer startProgram(
      ApacheRelease release,
      String classPath,
      String mainClass,
      List<String> arguments,
      Path directory,
      ReadinessProbe ready) {
    List<String> flags = new ArrayList<>(JavaCommandBuilder.LIGHTWEIGHT_OPTIONS);
    flags.addAll(release.jvmFlags("WARN"));
    return TestServer.start(
        release.id(),
        JavaCommandBuilder.command(flags, classPath, mainClass, arguments),
        directory,
        Map.of(),
        ready,
        START_TIMEOUT);
  }

  private static void format(ApacheRelease release, Path directory, Path properties) {
    List<String> flags = new ArrayList<>(JavaCommandBuilder.LIGHTWEIGHT_OPTIONS);
    flags.addAll(release.jvmFlags("WARN"));
    Path log = directory.resolve("format.log");
    try {
      int status =
          new ProcessBuilder(
                  JavaCommandBuilder.command(
                      flags,
                      release.classPath(),
                      "kafka.tools.StorageTool",
                      List.of("format", "-t", CLUSTER_ID, "-c", properties.toString())))
              .redirectErrorStream(true)
              .redirectOutput(log.toFile())
              .start()
              .waitFor();
      if (status != 0) {
        throw new IllegalStateException(
            release.id()
                + " storage format failed with exit code "
                + status
                + "\n"
                + ServerLogFileTailReader.of(log, 40));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(
          "Interrupted while formatting storage for " + release.id(), e);
    }
  }

  /** Writes a standalone server's zoo.cfg, for either Apache ZooKeeper or Castellan. */
  static Path zooCfg(Path directory, int port, List<String> lines) {
    List<String> config =
        new ArrayList<>(
            List.of(
                "tickTime=2000",
                "dataDir=" + directory.resolve("data"),
                "clientPort=" + port,
                "clientPortAddress=127.0.0.1",
                "maxClientCnxns=0",
                "admin.enableServer=false",
                "4lw.commands.whitelist=*"));
    config.addAll(lines);
    return write(directory.resolve("zoo.cfg"), config);
  }

  /** Writes a single broker's server.properties, for either Apache Kafka or Castellan. */
  static Path serverProperties(
      Path directory, int port, String zooKeeperConnect, List<String> lines) {
    List<String> config =
        new ArrayList<>(
            List.of(
                "broker.id=0",
                "listeners=PLAINTEXT://127.0.0.1:" + port,
                "advertised.listeners=PLAINTEXT://127.0.0.1:" + port,
                "log.dirs=" + directory.resolve("logs"),
                "zookeeper.connect=" + zooKeeperConnect,
                "zookeeper.connection.timeout.ms=18000",
                "offsets.topic.replication.factor=1",
                // Use 5 partitions for __consumer_offsets. Creating the directories for the default
                // 50 would delay the first group request.
                "offsets.topic.num.partitions=5",
                "transaction.state.log.replication.factor=1",
                "transaction.state.log.min.isr=1",
                "group.initial.rebalance.delay.ms=0"));
    config.addAll(lines);
    return write(directory.resolve("server.properties"), config);
  }

  /** Writes lines to a file, such as a config file, and returns its path. */
  public static Path write(Path file, List<String> lines) {
    try {
      return Files.write(file, lines);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
