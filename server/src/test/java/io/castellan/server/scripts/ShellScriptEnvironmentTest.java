package io.castellan.server.scripts;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.scripts.ShellScriptRunner.ScriptResult;
import io.castellan.testing.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the scripts in unusual locations and with other Java releases. Every path contains spaces.
 */
@EnabledOnOs({OS.LINUX, OS.MAC})
@Tag("slow")
class ShellScriptEnvironmentTest {
  /**
   * A shell script that stands in for {@code java}. It records its calls and rejects the JVM flags
   * listed in a file. It starts a real JVM for everything but a server.
   */
  private static final String JAVA =
      """
      #!/usr/bin/env bash
      echo >>"$JAVA_HOME/calls"
      [ "$1" != @arguments ] || set -- $(<arguments)
      for word; do
        if grep -qsxF -e "$word" "$JAVA_HOME/rejected"; then
          echo "Unrecognized VM option '$word'" >&2
          exit 1
        fi
        case $word in
          -XX:ArchiveClassesAtExit=*) echo archive >"${word#*=}"; exit ;;
          *.LocalClusterMain | *.KafkaTools)
            until [ "$1" = "$word" ]; do shift; done
            exec "$REAL_JAVA" -XX:TieredStopAtLevel=1 -cp "$REAL_CLASS_PATH" "$@"
            ;;
          setting) exec "$REAL_JAVA" -XX:TieredStopAtLevel=1 -cp "$REAL_CLASS_PATH" "${@: -4}" ;;
          -Dcastellan.readyFile=*/2/ready)
            until [ -s "$JAVA_HOME/member" ]; do sleep 0.05; done
            echo "disk full" >&2
            exit 1
            ;;
          -Dcastellan.readyFile=*/1/ready) echo $$ >"$JAVA_HOME/member"; exec sleep 100 ;;
        esac
      done
      printf '%s\\n' "$@" >"$JAVA_HOME/arguments"
      printf '%s' "${LC_ALL:-}" >"$JAVA_HOME/locale"
      """;

  @TempDir Path dir;
  private Path home;
  private Path java;
  private Path zooCfg;

  @BeforeEach
  void install() throws IOException {
    home = dir.resolve("my castellan");
    java = dir.resolve("my java");
    zooCfg = write(dir.resolve("my conf/zoo.cfg"), "dataDir=" + dir + "/my data\nclientPort=1\n");
    ShellScriptRunner.install(home);
    write(build().resolve("castellan-server.jar"), "");
    write(build().resolve("version"), "1.0\n");
    write(build().resolveSibling("current"), "one\n");
    javaVersion("25.0.1");
    assertTrue(write(java.resolve("bin/java"), JAVA).toFile().setExecutable(true));
  }

  @Test
  void pathContainingSpacesIsPassedToJavaAsOneArgument() throws Exception {
    assertTrue(preparesArchive());
    Path logs = dir.resolve("my logs");
    Map<String, String> environment = Map.of("LOG_DIR", logs.toString());
    for (String[] args :
        List.of(
            new String[] {"castellan", "run", "--zoo-cfg", zooCfg.toString()},
            new String[] {"zkServer.sh", "start-foreground", zooCfg.toString()},
            new String[] {"kafka-server-start.sh", "-loggc", zooCfg.toString()})) {
      succeed(environment, args);

      assertTrue(arguments().contains(archiveFlag()), arguments()::toString);
      assertTrue(arguments().contains(zooCfg.toString()), arguments()::toString);
    }
    String gcLog = logs + "/kafkaServer-gc.log";
    assertTrue(arguments().stream().anyMatch(word -> word.startsWith("-Xlog:gc*:file=" + gcLog)));
  }

  @Test
  void scriptWorksThroughSymbolicLink() throws Exception {
    assertTrue(preparesArchive());
    Path links = Files.createDirectory(dir.resolve("my links"));
    Files.createSymbolicLink(links.resolve("zk"), Path.of("../my castellan/bin/zkServer.sh"));

    ScriptResult outcome =
        new ShellScriptRunner(links, dir)
            .run(environment(Map.of()), "zk", "start-foreground", zooCfg.toString());

    assertEquals(0, outcome.exitCode(), outcome.err());
    assertTrue(arguments().contains(archiveFlag()), arguments()::toString);
  }

  @Test
  void rebuildsClassDataSharingArchiveAfterInstallationIsMovedOrCopied() throws Exception {
    assertTrue(preparesArchive());
    assertFalse(preparesArchive());

    home = Files.move(home, dir.resolve("moved here"));
    assertTrue(preparesArchive());
    assertFalse(preparesArchive());

    Files.setLastModifiedTime(build().resolve("castellan-server.jar"), FileTime.fromMillis(0));
    assertTrue(preparesArchive());
    assertFalse(preparesArchive());
  }

  @Test
  void omitsFlagsThatNewerJavaRejects() throws Exception {
    String[] run = {"castellan", "run", "--zoo-cfg", zooCfg.toString()};
    javaVersion("27");
    write(
        java.resolve("rejected"),
        "--sun-misc-unsafe-memory-access=allow\n-XX:+UseSerialGC\n-Xshare:auto\n-XX:+Typo\n");
    succeed(Map.of(), run);
    assertTrue(arguments().contains("--enable-native-access=ALL-UNNAMED"), arguments()::toString);

    Files.delete(java.resolve("calls"));
    succeed(Map.of(), run);
    assertEquals(
        1, Files.size(java.resolve("calls")), "the flags are probed once, not at every start");

    ScriptResult typo = run(Map.of("CASTELLAN_OPTS", "-XX:+Typo"), run);
    assertEquals(1, typo.exitCode());
    assertTrue(typo.err().contains("-XX:+Typo"), typo.err());
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void scriptStartsJvmWithUtf8LocaleWhenLocaleIsC() throws Exception {
    succeed(Map.of("LC_ALL", "C"), "zkServer.sh", "start-foreground", zooCfg.toString());

    assertEquals("C.UTF-8", Files.readString(java.resolve("locale")));
  }

  @Test
  void scriptsParseDataDirFromZooCfgTheSameWayAsServer() throws Exception {
    succeed(Map.of(), "castellan", "version");
    Files.delete(java.resolve("calls"));
    assertEquals(
        dir.resolve("my data"), pidDirectory("# 数据\r\ndataDir = @/my data \r\na=1 # c\r\n"));
    assertFalse(Files.exists(java.resolve("calls")), "a plain value needs no JVM");

    assertEquals(dir.resolve("zk"), pidDirectory("\ufeffexport dataDir＝\"@/zk\"\n"));
    assertEquals(dir.resolve("zk"), pidDirectory("dataDir=@/zk # data\n"));
    Files.createDirectories(dir.resolve("zk # data/version-2"));
    assertEquals(dir.resolve("zk # data"), pidDirectory("dataDir=@/zk # data\n"));

    write(zooCfg, "dataDir=~/zk\n");
    ScriptResult rejected = run(Map.of(), "zkServer.sh", "start", zooCfg.toString());
    assertEquals(2, rejected.exitCode());
    assertTrue(rejected.err().contains("line 1: dataDir starts with ~"), rejected.err());
  }

  @Test
  void zkServerStatusTakesClientAddressFromDynamicConfigServerEntry() throws Exception {
    Path dynamic = dir.resolve("my conf/zoo.cfg.dynamic");
    write(zooCfg, "dataDir=" + dir + "\ndynamicConfigFile=" + dynamic + "\n");
    write(dir.resolve("myid"), "2\n");
    try (ServerSocket clientPortSocket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      // The test checks only the address that the script prints before it connects, so this fake
      // server can simply reset every connection.
      Thread rejecter = new Thread(() -> rejectAll(clientPortSocket));
      rejecter.start();
      int port = clientPortSocket.getLocalPort();
      Map<String, String> addresses =
          Map.of(
              "127.0.0.1:" + port, "127.0.0.1",
              "[::ffff:127.0.0.1]:" + port, "::ffff:127.0.0.1",
              "0.0.0.0:" + port, "localhost",
              port + " # all interfaces", "localhost");
      for (Map.Entry<String, String> address : addresses.entrySet()) {
        write(dynamic, "server.2=b:1:2;" + address.getKey() + "\nserver.21=a:1:2;a:3\n");

        ScriptResult outcome = run(Map.of(), "zkServer.sh", "status", zooCfg.toString());

        String expected = "Client port found: " + port + ". Client address: " + address.getValue();
        assertTrue(outcome.out().startsWith(expected + ". "), outcome.toString());
      }
    }
  }

  @Test
  void javaRejectsAnUnknownCommandAndAWrongCluster() throws Exception {
    for (String line :
        List.of(
            "jump", "run --cluster 10", "run --ensemble 3 --kraft", "run --cluster 2 --node 3")) {
      ScriptResult outcome = run(Map.of(), ("castellan " + line).split(" "));

      assertEquals(2, outcome.exitCode(), outcome::toString);
      assertTrue(outcome.err().contains(line.replaceAll(".* ", "")), outcome::toString);
    }
  }

  @Test
  void localClusterDoesNotStartWhenPortIsInUse() throws Exception {
    int offset = FreePorts.offset(2181, 2888, 3888, 9092);
    try (ServerSocket taken =
        new ServerSocket(9092 + offset, 1, InetAddress.getLoopbackAddress())) {
      ScriptResult outcome =
          run(Map.of(), "castellan", "run", "--cluster=1", "--port-offset=" + offset);

      assertEquals(1, outcome.exitCode());
      assertTrue(outcome.err().contains("port " + taken.getLocalPort() + ", which server 1 needs"));
      assertFalse(Files.exists(home.resolve("data")));
    }
  }

  @Test
  void localClusterStopsOtherServersWhenOneFailsToStart() throws Exception {
    int offset = FreePorts.offset(2181, 2182, 2888, 2889, 3888, 3889);

    ScriptResult outcome =
        run(Map.of(), "castellan", "run", "--ensemble=2", "--port-offset=" + offset);

    assertEquals(1, outcome.exitCode());
    assertTrue(outcome.err().contains("disk full\ncastellan: server 2 failed"), outcome.err());
    long first = Long.parseLong(Files.readString(java.resolve("member")).strip());
    assertFalse(ProcessHandle.of(first).isPresent());
  }

  private static void rejectAll(ServerSocket server) {
    try {
      while (true) {
        server.accept().close();
      }
    } catch (IOException closed) {
      // The test has finished and closed the server socket.
    }
  }

  /**
   * Writes the given text to zoo.cfg and returns the directory in which zkServer.sh then looks for
   * the pid file. Each {@code @} in the text is replaced with the test's temporary directory.
   */
  private Path pidDirectory(String text) throws Exception {
    write(zooCfg, text.replace("@", dir.toString()));
    String out = succeed(Map.of(), "zkServer.sh", "stop", zooCfg.toString()).out();
    return Path.of(out.substring(out.indexOf('/'), out.indexOf("/zookeeper_server.pid")));
  }

  private boolean preparesArchive() throws Exception {
    return succeed(Map.of(), "castellan", "version")
        .err()
        .contains("creating a class data archive");
  }

  private String archiveFlag() throws IOException {
    return "-XX:SharedArchiveFile=" + build().toRealPath().resolve("classes-25.0.1.jsa");
  }

  private Path build() {
    return home.resolve("server/target/dist/one");
  }

  private void javaVersion(String version) throws IOException {
    write(java.resolve("release"), "JAVA_VERSION=\"" + version + "\"\n");
  }

  private List<String> arguments() {
    try {
      return Files.readAllLines(java.resolve("arguments"));
    } catch (IOException e) {
      throw new AssertionError("Java was not started", e);
    }
  }

  private ScriptResult succeed(Map<String, String> environment, String... args) throws Exception {
    ScriptResult outcome = run(environment, args);
    assertEquals(0, outcome.exitCode(), outcome.err());
    return outcome;
  }

  private ScriptResult run(Map<String, String> environment, String... args) throws Exception {
    return new ShellScriptRunner(home.resolve("bin"), dir).run(environment(environment), args);
  }

  private Map<String, String> environment(Map<String, String> more) throws IOException {
    Map<String, String> all = new HashMap<>(more);
    all.put("JAVA_HOME", java.toString());
    all.put("TMPDIR", Files.createDirectories(dir.resolve("my tmp")).toString());
    all.put("REAL_JAVA", System.getProperty("java.home") + "/bin/java");
    all.put("REAL_CLASS_PATH", System.getProperty("java.class.path"));
    return all;
  }

  private static Path write(Path file, String text) throws IOException {
    Files.createDirectories(file.getParent());
    return Files.writeString(file, text, UTF_8);
  }
}
