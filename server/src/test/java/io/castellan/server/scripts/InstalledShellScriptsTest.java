package io.castellan.server.scripts;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.scripts.ShellScriptRunner.ScriptResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the scripts in a mock installation: a copy of the scripts, an empty jar, and a fake {@code
 * java} executable that records its arguments. When started as a daemon, the fake {@code java}
 * creates the readiness file that the scripts wait for, and then keeps running.
 */
@EnabledOnOs({OS.LINUX, OS.MAC})
class InstalledShellScriptsTest {
  private static final String JAVA =
      """
      #!/usr/bin/env bash
      printf '%s\\n' "$@" >"$JAVA_HOME/arguments"
      for word; do
        case $word in
          -Dcastellan.readyFile=*)
            echo $$ >"$JAVA_HOME/pid"
            touch "${word#*=}"
            exec -a "java $*" sleep 100
            ;;
        esac
      done
      """;

  @TempDir Path dir;
  private Path home;
  private Path java;

  @BeforeEach
  void install() throws IOException {
    home = dir.resolve("castellan");
    java = dir.resolve("java");
    ShellScriptRunner.install(home);
    Path build = home.resolve("server/target/dist/one");
    write(build.resolve("castellan-server.jar"), "");
    write(build.resolve("version"), "1.0-abcdef\n");
    write(build.resolve("classes-25.0.1.jsa.failed"), "");
    write(build.resolveSibling("current"), "one\n");
    write(java.resolve("release"), "JAVA_VERSION=\"25.0.1\"\n");
    assertTrue(write(java.resolve("bin/java"), JAVA).toFile().setExecutable(true));
  }

  @AfterEach
  void killDaemon() throws IOException {
    Path pid = java.resolve("pid");
    if (Files.exists(pid)) {
      ProcessHandle.of(Long.parseLong(Files.readString(pid).strip()))
          .ifPresent(ProcessHandle::destroyForcibly);
    }
  }

  /**
   * The scripts must fail if zoo.cfg is missing. If they fell back to the sample config, a server
   * migrated from Apache ZooKeeper would start with an empty data tree and serve it to existing
   * clients.
   */
  @Test
  void zkScriptsFailWhenZooCfgIsMissing() throws Exception {
    for (List<String> args :
        List.of(
            List.of("zkServer.sh", "start"),
            List.of("zkServer.sh", "start-foreground"),
            List.of("zkServer.sh", "status"),
            List.of("zkCleanup.sh", "-n", "3"))) {
      ScriptResult outcome = run(Map.of(), args.toArray(new String[0]));

      assertEquals(2, outcome.exitCode(), args.toString());
      assertTrue(
          outcome.err().contains("/conf/zoo.cfg is missing or not readable. Specify a zoo.cfg"));
    }
    assertFalse(Files.exists(home.resolve("data")));
    assertFalse(Files.exists(java.resolve("arguments")));

    Path conf = write(home.resolve("conf/zoo.cfg"), "dataDir=" + dir + "\n");
    assertEquals(0, run(Map.of(), "zkServer.sh", "start-foreground").exitCode());
    assertTrue(arguments().endsWith(" " + conf.toRealPath()), arguments());
  }

  @Test
  void sourcesJavaEnvFileFromZooCfgDirectory() throws Exception {
    Path cfg = write(dir.resolve("etc/zoo.cfg"), "dataDir=" + dir + "\n");
    write(dir.resolve("etc/java.env"), "JVMFLAGS=\"-Xmx3g $JVMFLAGS\"\n");

    assertEquals(0, run(Map.of(), "zkServer.sh", "start-foreground", cfg.toString()).exitCode());

    assertTrue(arguments().contains(" -Xmx3g "), arguments());
    assertFalse(arguments().contains(" -Xmx1000m "), arguments());
  }

  @Test
  void ignoresPidFileWhosePidWasReused() throws Exception {
    Path cfg = write(dir.resolve("zoo.cfg"), "dataDir=" + dir + "\n");
    Path daemon = dir.resolve("castellan.pid");
    Map<String, String> environment = Map.of("CASTELLAN_PID_FILE", daemon.toString());
    Process unrelatedProcess = new ProcessBuilder("sleep", "100").start();
    try {
      for (Path file : List.of(daemon, dir.resolve("zookeeper_server.pid"))) {
        write(file, unrelatedProcess.pid() + "\n");
      }
      assertEquals(1, run(environment, "castellan", "status").exitCode());
      assertEquals(0, run(environment, "castellan", "stop").exitCode());
      assertEquals(0, run(Map.of(), "zkServer.sh", "stop", cfg.toString()).exitCode());
      assertTrue(unrelatedProcess.isAlive());

      write(dir.resolve("zookeeper_server.pid"), unrelatedProcess.pid() + "\n");
      ScriptResult start = run(Map.of(), "zkServer.sh", "start", cfg.toString());
      ScriptResult again = run(Map.of(), "zkServer.sh", "start", cfg.toString());

      assertEquals("Starting zookeeper ... STARTED\n", start.out(), start.err());
      assertTrue(again.out().contains(" already running as process "), again.out());
      assertTrue(unrelatedProcess.isAlive());
    } finally {
      unrelatedProcess.destroyForcibly();
    }
  }

  /**
   * When the operator sets heap or GC flags, the scripts must omit their own defaults. A JVM with
   * two garbage collectors selected does not start, and a default -Xmx would override the
   * operator's MaxRAMPercentage.
   */
  @Test
  void operatorHeapAndGcFlagsReplaceDefaults() throws Exception {
    String file = home.resolve("config/server.properties").toString();
    String[] broker = {"kafka-server-start.sh", file};
    String[] both = {"castellan", "run"};
    String[] tool = {"zkCleanup.sh", "--config", home.resolve("config").toString(), "-n", "3"};
    String[] lag = {"castellan", "lag"};
    String percent = "-XX:MaxRAMPercentage=70";
    String g1 = "-XX:+UseG1GC";
    String serial = "-XX:+UseSerialGC";

    assertEquals(List.of(serial, "-Xmx1g"), memoryFlags(Map.of(), both));
    assertEquals(List.of(g1, "-Xmx4g"), memoryFlags(Map.of("CASTELLAN_OPTS", "-Xmx4g"), both));
    assertEquals(List.of(percent), memoryFlags(Map.of("CASTELLAN_OPTS", percent), both));
    assertEquals(List.of(), memoryFlags(Map.of("JAVA_TOOL_OPTIONS", percent), both));
    assertEquals(List.of("-Xmx1g"), memoryFlags(Map.of("JDK_JAVA_OPTIONS", g1), both));
    assertEquals(List.of(serial, "-Xmx1g"), memoryFlags(Map.of(), broker));
    assertEquals(List.of(percent), memoryFlags(Map.of("KAFKA_HEAP_OPTS", percent), broker));
    assertEquals(List.of("-Xmx256m", g1), memoryFlags(Map.of("JVMFLAGS", g1), tool));
    assertEquals(List.of("-Xmx256m", g1), memoryFlags(Map.of("CASTELLAN_OPTS", g1), lag));
  }

  @Test
  void malformedXmxOptionIsPassedToJvmUnchanged() throws Exception {
    // If the script evaluated these heap sizes as shell arithmetic, 1.5g would be a syntax error
    // and 2+2g would become 4096 MiB.
    for (String heap : List.of("-Xmx1.5g", "-Xmx2+2g")) {
      assertEquals(List.of(heap), memoryFlags(Map.of("CASTELLAN_OPTS", heap), "castellan", "run"));
    }
  }

  @Test
  void processCommandLineContainsApacheKafkaAndZooKeeperMainClassNames() throws Exception {
    Path file = home.resolve("config/server.properties");

    assertEquals(0, run(Map.of(), "castellan", "run").exitCode());
    assertTrue(arguments().contains(".QuorumPeerMain "), arguments());
    assertTrue(arguments().contains(" kafka.Kafka "), arguments());

    run(Map.of(), "castellan", "run", "--server-properties", file.toString());
    assertFalse(arguments().contains("QuorumPeerMain"), arguments());
    assertTrue(arguments().contains(" kafka.Kafka "), arguments());
  }

  @Test
  void foregroundBrokerAlsoWritesLogFileWhenLogDirVariableIsSet() throws Exception {
    String file = home.resolve("config/server.properties").toString();
    Map<String, String> environment = new HashMap<>();
    environment.put("KAFKA_GC_LOG_OPTS", "-Xlog:gc:file=/x");

    run(environment, "kafka-server-start.sh", file);
    assertFalse(arguments().contains("-Dcastellan.log."), arguments());
    assertTrue(arguments().contains(" -Xlog:gc:file=/x "), arguments());

    environment.put("LOG_DIR", dir + "/log");
    run(environment, "kafka-server-start.sh", file);
    assertTrue(
        arguments()
            .contains(
                " -Dcastellan.log.file=" + dir + "/log/server.log -Dcastellan.log.console=true "),
        arguments());
  }

  /**
   * The broker must start without a directory for its application logs, because in a container only
   * the data directory may be writable.
   */
  @Test
  void foregroundBrokerStartsEvenIfLogDirEnvironmentVariableNamesUnusablePath() throws Exception {
    String file = home.resolve("config/server.properties").toString();
    Path notDirectory = write(dir.resolve("file"), "");
    Map<String, String> environment = Map.of("LOG_DIR", notDirectory + "/log");

    ScriptResult foreground = run(environment, "kafka-server-start.sh", "-loggc", file);
    assertEquals(0, foreground.exitCode(), foreground.err());
    assertTrue(
        foreground
            .err()
            .contains("castellan: cannot create the log directory " + notDirectory + "/log"));
    assertFalse(arguments().contains(notDirectory.toString()), arguments());
    assertFalse(arguments().contains("-Dcastellan.log."), arguments());

    assertEquals(1, run(environment, "kafka-server-start.sh", "-daemon", file).exitCode());
  }

  @Test
  void zookeeperServerStartScriptStartsZooKeeper() throws Exception {
    Path file = write(dir.resolve("zookeeper.properties"), "dataDir=" + dir + "\n");
    Map<String, String> environment = Map.of("LOG_DIR", dir + "/log");

    ScriptResult outcome =
        run(environment, "zookeeper-server-start.sh", "-daemon", "-loggc", file.toString());

    assertEquals(0, outcome.exitCode(), outcome.err());
    assertTrue(
        arguments()
            .endsWith(
                "io.castellan.server.main.QuorumPeerMain"
                    + " org.apache.zookeeper.server.quorum.QuorumPeerMain "
                    + file),
        arguments());
    assertTrue(arguments().contains(" -Dcastellan.log.file=" + dir + "/log/zookeeper.log "));
    assertTrue(arguments().contains(":file=" + dir + "/log/zookeeper-gc.log:"), arguments());
    assertTrue(arguments().contains(" -Xmx512m "), arguments());
  }

  private ScriptResult run(Map<String, String> environment, String... args) throws Exception {
    Map<String, String> all = new HashMap<>(environment);
    all.put("JAVA_HOME", java.toString());
    // Use a minimal PATH, because running an existing build must not need Maven.
    all.putIfAbsent("PATH", "/usr/bin:/bin");
    return new ShellScriptRunner(home.resolve("bin"), dir).run(all, args);
  }

  /** Returns the arguments that the script passed to java, on one line as in the process table. */
  private String arguments() throws IOException {
    return " " + String.join(" ", Files.readAllLines(java.resolve("arguments")));
  }

  /** Runs a script and returns the heap limit and collector flags that it passed to java. */
  private List<String> memoryFlags(Map<String, String> environment, String... args)
      throws Exception {
    assertEquals(0, run(environment, args).exitCode());
    return Files.readAllLines(java.resolve("arguments")).stream()
        .filter(word -> word.matches("-Xmx.*|-XX:(\\+Use.*GC|MaxRAM.*)"))
        .toList();
  }

  private static Path write(Path file, String text) throws IOException {
    Files.createDirectories(file.getParent());
    return Files.writeString(file, text);
  }
}
