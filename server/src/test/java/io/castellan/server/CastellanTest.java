package io.castellan.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.record.Compression;
import io.castellan.server.config.ConfigException;
import io.castellan.server.startup.ConfigCheckCommand;
import io.castellan.server.startup.ServerCommandLineOptions;
import io.castellan.testing.Await;
import io.castellan.testing.FreePorts;
import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests Castellan's main program by running it in a separate process. */
@Tag("slow")
class CastellanTest {
  private static final String NATIVE_ACCESS = "--enable-native-access=ALL-UNNAMED";
  private static final int TIMEOUT_SECONDS = 60;

  @TempDir Path directory;

  /**
   * The embedded ZooKeeper server is already running when the broker fails to load a class. The
   * whole process must exit instead of leaving ZooKeeper running.
   */
  @Test
  void errorDuringStartupExitsProcessWithOneErrorLine() throws Exception {
    int port = FreePorts.free();
    Path output = directory.resolve("output");
    Process castellan = start(port, "", classPathWithout(Compression.class), output);
    try {
      assertTrue(
          castellan.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS),
          () -> "the process is still running: " + lines(output));
      assertEquals(1, castellan.exitValue(), () -> lines(output).toString());
      List<String> errorLines =
          lines(output).stream().filter(line -> !line.matches(".* (INFO|WARN) .*")).toList();
      assertEquals(1, errorLines.size(), errorLines::toString);
      assertTrue(
          errorLines
              .get(0)
              .endsWith(
                  "Castellan failed to start: java.lang.NoClassDefFoundError: "
                      + Compression.class.getName().replace('.', '/')),
          errorLines::toString);
    } finally {
      castellan.destroyForcibly().waitFor();
    }
  }

  /** Exit code 2 would tell systemd never to try again. */
  @Test
  void controllerWhoseBootstrapServerDoesNotResolveYetExitsWithCode1() throws Exception {
    Path hosts = Files.writeString(directory.resolve("hosts"), "127.0.0.1 localhost\n");
    Path output = directory.resolve("output");
    ProcessBuilder builder =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            NATIVE_ACCESS,
            "-Djdk.net.hosts.file=" + hosts,
            "-cp",
            System.getProperty("java.class.path"),
            Castellan.class.getName(),
            "check",
            "--from-env");
    Map<String, String> environment = builder.environment();
    environment.clear();
    environment.put("KAFKA_PROCESS_ROLES", "broker,controller");
    environment.put("KAFKA_NODE_ID", "1");
    environment.put("KAFKA_LISTENERS", "PLAINTEXT://:9092,CONTROLLER://:9093");
    environment.put("KAFKA_ADVERTISED_LISTENERS", "PLAINTEXT://localhost:9092");
    environment.put("KAFKA_CONTROLLER_LISTENER_NAMES", "CONTROLLER");
    environment.put("KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS", "alias:9093");
    environment.put("KAFKA_LOG_DIRS", directory.resolve("data").toString());
    builder.redirectErrorStream(true).redirectOutput(output.toFile());

    assertEquals(1, builder.start().waitFor(), () -> lines(output).toString());
    assertTrue(lines(output).toString().contains("Cannot resolve alias"));

    Files.writeString(hosts, "127.0.0.1 localhost alias\n");
    assertEquals(0, builder.start().waitFor(), () -> lines(output).toString());
  }

  /** During a rolling upgrade, each node's log must show which version it runs. */
  @Test
  void logsVersionAsFirstLineToFileAndConsole() throws Exception {
    Path file = directory.resolve("castellan.log");

    List<String> console =
        consoleOfAFailedStart(
            "-Dcastellan.version=1.0-abcdef",
            "-Dcastellan.log.file=" + file,
            "-Dcastellan.log.console=true");

    assertTrue(
        console.get(0).contains("Starting Castellan version=1.0-abcdef "), console::toString);
    assertEquals(console, lines(file));
  }

  @Test
  void logsToConsoleWhenLogFileIsNotWritable() throws Exception {
    Path notADirectory = Files.writeString(directory.resolve("file"), "");

    List<String> console =
        consoleOfAFailedStart("-Dcastellan.log.file=" + notADirectory.resolve("castellan.log"));

    assertTrue(
        console.stream().anyMatch(line -> line.contains("Castellan failed to start: ")),
        console::toString);
  }

  @Test
  void logbackConfigurationFileReplacesDefaultLogFormat() throws Exception {
    Path config =
        Files.writeString(
            directory.resolve("logback.xml"),
            """
            <configuration>
              <appender name="out" class="ch.qos.logback.core.ConsoleAppender">
                <encoder><pattern>custom %msg%n</pattern></encoder>
              </appender>
              <root level="INFO"><appender-ref ref="out"/></root>
            </configuration>
            """);

    List<String> console = consoleOfAFailedStart("-Dlogback.configurationFile=" + config);

    assertTrue(console.get(0).startsWith("custom Starting Castellan "), console::toString);
  }

  @Test
  void fileInLogbacksOwnPropertyMayUseAllOfLogbackExceptLookUps() throws Exception {
    String xml =
        """
        <configuration>%s
          <appender name="out" class="ch.qos.logback.core.ConsoleAppender">
            <encoder><pattern>%%red(custom) %%m%%n</pattern></encoder>
          </appender>
          <logger name="org.apache.zookeeper" level="INFO"><appender-ref ref="out"/></logger>
          <root level="ERROR"><appender-ref ref="out"/></root>
        </configuration>
        """;
    Path config = Files.writeString(directory.resolve("colors.xml"), xml.formatted(""));
    String[] options = {"-Dlogback.configurationFile=" + config, "-Dcastellan.version=1"};

    assertLinesMatch(
        List.of("\033\\[31mcustom.* Starting Castellan .*", ">> the failure >>"),
        consoleOfAFailedStart(options));

    Files.writeString(config, xml.formatted("<insertFromJNDI env-entry-name='a' as='b'/>"));
    assertTrue(consoleOfAFailedStart(options).get(0).contains(config + " applies in part"));
  }

  @Test
  void failedStartAndOneWarningReachTheConsoleWhenALoggingFileRedirectsTheLog() throws Exception {
    Files.writeString(
        directory.resolve("log4j.properties"),
        """
        log4j.rootLogger=INFO
        log4j.logger.org.apache.zookeeper=INFO, file, missing, absent
        log4j.appender.file=org.apache.log4j.FileAppender
        log4j.appender.file.File=${zookeeper.log.dir}/own.log
        log4j.appender.file.layout=org.apache.log4j.SimpleLayout
        """);

    List<String> console =
        consoleOfAFailedStart(
            "-Dcastellan.log.config.dirs=" + directory, "-Dzookeeper.log.dir=" + directory);

    assertLinesMatch(
        List.of(
            "castellan: .*log4j.properties applies in part: .*missing.*absent",
            "castellan: failed to start: .*"),
        console.stream().filter(line -> line.startsWith("castellan: ")).toList());
    List<String> log = lines(directory.resolve("own.log"));
    assertTrue(log.get(0).startsWith("INFO - Starting Castellan "), log::toString);
    assertTrue(log.stream().noneMatch(line -> line.contains("log.dir")), log::toString);
  }

  @Test
  void brokenLoggingFileFailsTheCheckButNotTheStart() throws Exception {
    Path config = Files.writeString(directory.resolve("log4j2.yaml"), "Configuration:\n\tRoot: x");
    String cause = config + ", line 2: found character";

    List<String> console = consoleOfAFailedStart("-Dlog4j2.configurationFile=" + config);
    ConfigException refused =
        assertThrows(
            ConfigException.class,
            () ->
                ConfigCheckCommand.run(
                    ServerCommandLineOptions.parse(List.of("--zoo-cfg", directory + "/zoo.cfg")),
                    Map.of(),
                    Map.of("log4j2.configurationFile", config.toString())));

    assertTrue(console.get(0).contains(cause), console::toString);
    assertTrue(console.get(1).contains("Starting Castellan"), console::toString);
    assertTrue(String.valueOf(refused.getMessage()).startsWith(cause), refused::toString);
  }

  /** Starts a server that cannot create its data directory, and returns its console output. */
  private List<String> consoleOfAFailedStart(String... options) throws Exception {
    Files.writeString(directory.resolve("version-2"), "");
    Path zooCfg =
        Files.writeString(
            directory.resolve("zoo.cfg"), "clientPort=0\ndataDir=%s\n".formatted(directory));
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", NATIVE_ACCESS));
    command.addAll(List.of(options));
    command.addAll(List.of("-cp", System.getProperty("java.class.path")));
    command.addAll(List.of(Castellan.class.getName(), "run", "--zoo-cfg", zooCfg.toString()));
    Path output = directory.resolve("output");
    Process castellan =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      assertTrue(
          castellan.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS), () -> lines(output).toString());
      assertEquals(1, castellan.exitValue(), () -> lines(output).toString());
      return lines(output);
    } finally {
      castellan.destroyForcibly().waitFor();
    }
  }

  /**
   * The ensemble needs this ZooKeeper server's vote, so the process keeps running when its broker
   * cannot start. When the process is stopped later, its exit code must still report the failure to
   * systemd.
   */
  @Test
  void zooKeeperKeepsRunningAfterBrokerFailsToStart() throws Exception {
    int port = FreePorts.free();
    Files.createDirectory(directory.resolve("zookeeper"));
    Files.writeString(directory.resolve("zookeeper/myid"), "1");
    Files.writeString(directory.resolve("logs"), "no directory");
    String ensemble =
        "standaloneEnabled=false\ninitLimit=10\nsyncLimit=10\nserver.1=127.0.0.1:%d:%d\n"
            .formatted(FreePorts.free(), FreePorts.free());
    Path output = directory.resolve("output");
    Process castellan = start(port, ensemble, System.getProperty("java.class.path"), output);
    try {
      awaitReady(castellan, output);
      castellan.destroy();
      assertTrue(castellan.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS));
      assertEquals(1, castellan.exitValue(), () -> lines(output).toString());
      assertTrue(
          lines(output).stream()
              .anyMatch(line -> line.contains("ERROR") && line.contains("keeps serving")),
          () -> lines(output).toString());
    } finally {
      castellan.destroyForcibly().waitFor();
    }
  }

  @Test
  void startupEndsWithSummaryAndLoadsNoOptionalServer() throws Exception {
    int port = FreePorts.free();
    Path output = directory.resolve("output");
    Process castellan = start(port, "", System.getProperty("java.class.path"), output);
    try {
      awaitReady(castellan, output);

      assertLinesMatch(
          List.of(
              ">> startup >>",
              ".* broker started id=0 .*",
              endingWith("ZooKeeper clients can connect to 127.0.0.1:" + port),
              endingWith("ZooKeeper data is in " + directory.resolve("zookeeper")),
              ".* Kafka clients are told to connect to PLAINTEXT://127.0.0.1:[1-9]\\d* .*",
              endingWith("Kafka data is in " + directory.resolve("logs")),
              ".* The web console is off. To turn it on, set castellan.console.listener=.*",
              ".* Castellan is ready.*"),
          lines(output).stream()
              .filter(line -> line.matches(".*(Castellan| data is in | connect to |started id=).*"))
              .toList());
      List<String> classes =
          lines(directory.resolve("classes")).stream().map(line -> line.split(" ", 2)[0]).toList();
      assertTrue(classes.contains(Node.class.getName()));
      assertEquals(
          List.of(),
          classes.stream()
              .filter(name ->
                  name.matches(
                      "io\\.castellan(\\.server)?\\.(amqp|schemas).*|.*(SchemaRegistry|RegistryService).*|org\\.apache\\.(avro|hc|log).*|.*\\.databind\\..*|.*BlockingHttpClient"))
              .toList());
    } finally {
      castellan.destroyForcibly().waitFor();
    }
  }

  @Test
  void startScriptLearnsOfAMissingQuorumWhateverTheLogLevel() throws Exception {
    Files.writeString(Files.createDirectory(directory.resolve("zookeeper")).resolve("myid"), "1");
    String ensemble =
        "initLimit=10\nsyncLimit=10\nserver.1=127.0.0.1:%d:%d\nserver.2=127.0.0.1:%d:%d\n"
            .formatted(FreePorts.free(), FreePorts.free(), FreePorts.free(), FreePorts.free());
    Path progress = Files.createFile(directory.resolve("progress"));
    Process castellan =
        start(
            FreePorts.free(),
            ensemble,
            System.getProperty("java.class.path"),
            directory.resolve("output"),
            "-Dcastellan.progressFile=" + progress,
            "-Dcastellan.log.level=OFF");
    try {
      awaitLine(castellan, progress, "no quorum");
    } finally {
      castellan.destroyForcibly().waitFor();
    }
  }

  private static String endingWith(String text) {
    return ".* " + Pattern.quote(text);
  }

  @Test
  void loggingFileOnTheClassPathAppliesAndIsReloaded() throws Exception {
    String xml =
        """
        <configuration scan="true" scanPeriod="1 second">
          <appender name="out" class="ch.qos.logback.core.ConsoleAppender">
            <encoder><pattern>%s</pattern></encoder>
          </appender>
          <root level="WARN"><appender-ref ref="out"/></root>
        </configuration>
        """;
    Path config = Files.writeString(directory.resolve("logback.xml"), xml.formatted("first %m%n"));
    Path output = directory.resolve("output");
    String classPath = System.getProperty("java.class.path") + ":" + directory;
    Process castellan = start(FreePorts.free(), "", classPath, output);
    try {
      awaitLine(castellan, output, "first Castellan is ready");

      // The warning about the unknown conversion is written in the new pattern.
      Files.writeString(config, xml.formatted("second %m%unknown%n"));

      awaitLine(castellan, output, "second " + config + " applies in part");
    } finally {
      castellan.destroyForcibly().waitFor();
    }
  }

  @Test
  void consoleThatNobodyReadsDelaysNeitherStartNorShutdown() throws Exception {
    Path config =
        Files.writeString(
            directory.resolve("log4j2.yaml"),
            """
            Configuration:
              Appenders:
                Console: {name: c, PatternLayout: {pattern: "%-2000000m"}}
                Async: {name: q, blocking: false, bufferSize: 2, AppenderRef: {ref: c}}
              Loggers:
                Root: {level: info, AppenderRef: {ref: q}}
            """);
    Path pipe = directory.resolve("pipe");
    assertEquals(0, new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor());

    try (RandomAccessFile collector = new RandomAccessFile(pipe.toFile(), "rw")) {
      startAndTerminate(config, pipe);
      assertTrue(new FileInputStream(collector.getFD()).available() >= 4096, "the pipe has filled");
    }
  }

  @Test
  void lastLinesLeaveTheQueueAndTheBufferAtShutdown() throws Exception {
    Path config =
        Files.writeString(
            directory.resolve("logback.xml"),
            """
            <configuration><shutdownHook/>
              <appender name="f" class="ch.qos.logback.core.FileAppender">
                <file>%s/log</file><immediateFlush>false</immediateFlush><encoder><pattern>%%m%%n</pattern></encoder>
              </appender>
              <appender name="q" class="ch.qos.logback.classic.AsyncAppender"><appender-ref ref="f"/></appender>
              <root level="INFO"><appender-ref ref="q"/></root>
            </configuration>
            """
                .formatted(directory));

    startAndTerminate(config, directory.resolve("output"));

    assertTrue(lines(directory.resolve("log")).contains("Castellan has shut down"));
    assertFalse(Files.readString(directory.resolve("classes")).contains("org.apache.log"));
  }

  @Test
  @SuppressWarnings("try") // ZooKeeper.close may throw InterruptedException.
  void serialHeapIsCollectedWhenItGrows() throws Exception {
    int port = FreePorts.free();
    Path output = directory.resolve("output");
    String classPath = System.getProperty("java.class.path");
    Process castellan = start(port, "", classPath, output, "-Xms24m", "-Xmx1g", "-Xlog:gc");
    try {
      awaitReady(castellan, output);
      try (ZooKeeper client = new ZooKeeper("127.0.0.1:" + port, 30_000, _ -> {})) {
        Await.until(
            "a full collection",
            Duration.ofSeconds(TIMEOUT_SECONDS),
            () -> {
              client.create(
                  "/n",
                  new byte[200_000],
                  ZooDefs.Ids.OPEN_ACL_UNSAFE,
                  CreateMode.EPHEMERAL_SEQUENTIAL);
              return Files.readString(output).contains("Pause Full (System.gc())");
            });
      }
    } finally {
      castellan.destroyForcibly().waitFor();
    }
  }

  private void startAndTerminate(Path loggingFile, Path output) throws Exception {
    Path ready = directory.resolve("ready");
    Process castellan =
        start(
            FreePorts.free(),
            "",
            System.getProperty("java.class.path"),
            output,
            "-Dlog4j.configuration=" + loggingFile,
            "-Dcastellan.readyFile=" + ready);
    try {
      Await.until("the start", Duration.ofSeconds(TIMEOUT_SECONDS), () -> Files.exists(ready));
      castellan.destroy();
      Await.until("the exit", Duration.ofSeconds(TIMEOUT_SECONDS), () -> !castellan.isAlive());
    } finally {
      castellan.destroyForcibly().waitFor();
    }
  }

  private static void awaitReady(Process castellan, Path output) throws InterruptedException {
    awaitLine(castellan, output, "Castellan is ready");
  }

  private static void awaitLine(Process castellan, Path output, String text) {
    Await.eventually(
        text,
        Duration.ofSeconds(TIMEOUT_SECONDS),
        () ->
            assertTrue(
                !castellan.isAlive() || lines(output).toString().contains(text),
                () -> lines(output).toString()));
    assertTrue(lines(output).toString().contains(text), () -> lines(output).toString());
  }

  /** Starts a process that runs both ZooKeeper and a broker. */
  private Process start(int port, String ensemble, String classPath, Path output, String... options)
      throws IOException {
    Path zooCfg = directory.resolve("zoo.cfg");
    Files.writeString(
        zooCfg,
        "dataDir=%s\nclientPort=%d\nclientPortAddress=127.0.0.1\nadmin.enableServer=false\n%s"
            .formatted(directory.resolve("zookeeper"), port, ensemble));
    Path properties = directory.resolve("server.properties");
    Files.writeString(
        properties,
        "broker.id=0\nlog.dirs=%s\nlisteners=PLAINTEXT://127.0.0.1:0\nzookeeper.connect=localhost:%d\n"
            .formatted(directory.resolve("logs"), port));
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of(options));
    command.addAll(
        List.of(
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            NATIVE_ACCESS,
            "-Xlog:class+load:file=" + directory.resolve("classes") + ":none",
            "-cp",
            classPath,
            Castellan.class.getName(),
            "run",
            "--zoo-cfg",
            zooCfg.toString(),
            "--server-properties",
            properties.toString()));
    return new ProcessBuilder(command)
        .redirectErrorStream(true)
        .redirectOutput(output.toFile())
        .start();
  }

  /** Returns this JVM's class path without the directory or jar that contains the given class. */
  private static String classPathWithout(Class<?> type) throws Exception {
    Path excluded = Path.of(type.getProtectionDomain().getCodeSource().getLocation().toURI());
    return Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
        .filter(entry -> !Path.of(entry).toAbsolutePath().normalize().equals(excluded))
        .collect(Collectors.joining(File.pathSeparator));
  }

  private static List<String> lines(Path file) {
    try {
      return Files.readAllLines(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
