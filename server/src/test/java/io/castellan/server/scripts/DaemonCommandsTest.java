package io.castellan.server.scripts;

import static io.castellan.server.scripts.MockReleaseDirectory.isRunning;
import static io.castellan.server.scripts.MockReleaseDirectory.write;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.scripts.ShellScriptRunner.ScriptResult;
import io.castellan.testing.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests how {@code castellan start}, {@code stop} and {@code status} find running daemons. */
@EnabledOnOs(OS.LINUX)
@Tag("slow")
class DaemonCommandsTest {
  @TempDir Path dir;
  private MockReleaseDirectory release;
  private String first;
  private String second;

  @BeforeEach
  void install() throws IOException {
    release = new MockReleaseDirectory(dir.resolve("one"));
    first = write(dir.resolve("first.cfg"), "dataDir=" + dir + "/first\n").toString();
    second = write(dir.resolve("second.cfg"), "dataDir=" + dir + "/second\n").toString();
  }

  @AfterEach
  void killDaemons() throws IOException {
    release.close();
  }

  @Test
  void statusAndStopCommandsFindDaemonStartedByAnyStartScript() throws Exception {
    for (String[] start :
        List.of(
            new String[] {"castellan", "start", "--zoo-cfg", first},
            new String[] {"kafka-server-start.sh", "-daemon", first},
            new String[] {"zkServer.sh", "start", first})) {
      long pid = release.startDaemon(start);

      String status = release.succeed("castellan", "status").out();
      release.succeed("castellan", "stop");

      assertTrue(status.startsWith("castellan is running, pid " + pid + "\n"), status);
      assertTrue(status.contains(first), status);
      assertFalse(isRunning(pid), start[0]);
    }
    assertFalse(Files.exists(dir.resolve("first/zookeeper_server.pid")));
    assertEquals(3, release.run("castellan", "status").exitCode());
  }

  @Test
  void stopCommandStopsOnlyDaemonWithGivenConfigFile() throws Exception {
    long firstPid = release.startDaemon("castellan", "start", "--zoo-cfg", first);
    long secondPid = release.startDaemon("castellan", "start", "--zoo-cfg", second);
    assertEquals(
        firstPid + "\n", Files.readString(release.home.resolve("data/castellan-zookeeper.pid")));

    ScriptResult ambiguous = release.run("castellan", "stop");
    assertEquals(2, ambiguous.exitCode());
    assertTrue(ambiguous.err().contains(secondPid + ": --zoo-cfg " + second), ambiguous.err());
    assertTrue(isRunning(firstPid) && isRunning(secondPid));

    Path link = Files.createSymbolicLink(dir.resolve("link.cfg"), Path.of(second));
    release.succeed("castellan", "stop", "--zoo-cfg", link.toString());
    assertFalse(isRunning(secondPid));
    release.succeed("castellan", "stop", "--zoo-cfg", second);
    assertTrue(isRunning(firstPid));
  }

  @Test
  void stopAllCommandStopsBrokersBeforeZooKeeper() throws Exception {
    long zooKeeper = release.startDaemon("zookeeper-server-start.sh", "-daemon", first);
    long broker = release.startDaemon("kafka-server-start.sh", "-daemon", second);
    long standard = release.startDaemon("castellan", "start");

    release.succeed("castellan", "stop");
    assertFalse(isRunning(standard));
    String err = release.succeed("castellan", "stop", "--all").err();

    assertEquals(
        List.of(
            "castellan: stopping pid " + broker,
            "castellan: stopping pid " + zooKeeper,
            "castellan: stopped"),
        err.lines().toList());
    assertFalse(isRunning(zooKeeper) || isRunning(broker));
  }

  @Test
  void startCommandFailsIfDaemonAlreadyRunsWithDifferentOptions() throws Exception {
    long pid = release.startDaemon("castellan", "start", "--server-properties", first);

    ScriptResult same = release.succeed("castellan", "start", "--server-properties", first);
    ScriptResult overridden =
        release.run("castellan", "start", "--server-properties", first, "--override", "a=b");
    ScriptResult withZooKeeper =
        release.run("castellan", "start", "--server-properties", first, "--zoo-cfg", second);
    release.environment.put("CASTELLAN_PID_FILE", release.home + "/data/castellan-broker.pid");
    ScriptResult samePidFile = release.run("castellan", "start", "--server-properties", second);

    assertEquals("castellan: already running, pid " + pid + "\n", same.err());
    for (ScriptResult refused : List.of(overridden, withZooKeeper, samePidFile)) {
      assertEquals(1, refused.exitCode(), refused::toString);
      assertTrue(refused.err().contains("pid " + pid), refused::toString);
    }
  }

  @Test
  void restartFailsIfDaemonsCustomConfigFileIsNotGivenAgain() throws Exception {
    long pid = release.startDaemon("castellan", "start", "--zoo-cfg", first);

    assertEquals(2, release.run("castellan", "restart").exitCode());
    assertTrue(isRunning(pid));

    long restarted = release.startDaemon("castellan", "restart", "--zoo-cfg", first);
    assertFalse(isRunning(pid));
    assertTrue(isRunning(restarted));
  }

  @Test
  void restartKeepsOptionsVariablesAndDirectoryWithoutShowingValues() throws Exception {
    Path work = Files.createDirectory(dir.resolve("my work")).toRealPath();
    long pid =
        release.startDaemon(
            "/usr/bin/env",
            "-C",
            work.toString(),
            "CASTELLAN_OPTS=-Xmx300m -Dpassword=secret",
            "LOG_DIR=my logs",
            "AWS_SECRET_ACCESS_KEY=secret\nkey",
            "command=stop",
            release.home + "/bin/castellan",
            "start",
            "--server-properties",
            "../first.cfg",
            "--amqp",
            "--mqtt",
            "--stomp",
            "--override",
            "ssl.key.password=a secret\n*",
            "--schema-registry");
    List<String> before = release.arguments();
    release.environment.put("XDG_STATE_HOME", "/another/state");

    String said = release.succeed("castellan", "restart", "--server-properties", first).err();

    assertFalse(isRunning(pid));
    assertEquals(before, release.arguments());
    assertEquals(work, release.workingDirectory());
    assertTrue(release.variables().contains("AWS_SECRET_ACCESS_KEY="));
    assertFalse(release.variables().contains("/another/state"));
    assertTrue(
        said.contains(
            "keeping --amqp, --mqtt, --stomp, --override ssl.key.password, --schema-registry, "),
        said);
    assertTrue(said.contains("CASTELLAN_OPTS") && !said.contains("secret"), said);
  }

  @Test
  void restartAfterACrashAsksForTheOptionsAgain() throws Exception {
    release.environment.put("CASTELLAN_OPTS", "-Dpassword=secret");
    kill(release.startDaemon("castellan", "start", "--amqp", "--override", "a=secret"));
    release.environment.remove("CASTELLAN_OPTS");

    ScriptResult refused = release.run("castellan", "restart", "--amqp");

    assertEquals(2, refused.exitCode());
    assertTrue(refused.err().contains("with --override a, CASTELLAN_OPTS. "), refused.err());
    assertFalse(
        Files.readString(release.home.resolve("data/castellan.pid.names")).contains("secret"));
    release.environment.put("CASTELLAN_OPTS", "-Dpassword=new");
    assertTrue(isRunning(release.startDaemon("castellan", "restart", "--amqp", "--override=a=1")));
  }

  @Test
  void restartAfterACrashDoesNotStartTheSamplesInstead() throws Exception {
    kill(release.startDaemon("castellan", "start", "--zoo-cfg", first));

    assertEquals(2, release.run("castellan", "restart").exitCode());
    assertTrue(isRunning(release.startDaemon("castellan", "restart", "--zoo-cfg", first)));
  }

  private static void kill(long pid) throws Exception {
    ProcessHandle.of(pid).orElseThrow().destroyForcibly();
    Await.until("the daemon has ended", () -> !isRunning(pid));
  }

  @Test
  void restartReplacesOnlyWhatIsGivenAgain() throws Exception {
    release.environment.put("CASTELLAN_OPTS", "-Xmx300m");
    release.startDaemon("castellan", "start", "--override", "a=1", "--override", "ab=1");
    release.environment.put("CASTELLAN_OPTS", "-Xmx400m");

    String said = release.succeed("castellan", "restart", "--override=a=2").err();

    String command = String.join(" ", release.arguments());
    assertTrue(command.endsWith("server.properties --override ab=1 --override a=2"), command);
    assertTrue(command.contains("-Xmx400m") && command.contains("127.0.0.1:8048"), command);
    assertTrue(said.contains("taking from this shell: CASTELLAN_OPTS\n"), said);
  }

  @Test
  void restartKeepsTheOptionsOfKafkasScript() throws Exception {
    release.environment.putAll(Map.of("KAFKA_OPTS", "-Dlogin=secret", "JMX_PORT", "7"));
    long pid =
        release.startDaemon(
            "kafka-server-start.sh", "-daemon", first, "--override=a=secret", "--override", "b=1");
    release.environment.keySet().removeAll(List.of("KAFKA_OPTS", "JMX_PORT"));

    String said =
        release
            .succeed("castellan", "restart", "--server-properties", first, "--override", "b=2")
            .err();

    String command = String.join(" ", release.arguments());
    assertFalse(isRunning(pid));
    assertTrue(command.endsWith(first + " --override a=secret --override b=2"), command);
    assertTrue(
        command.contains("-Dlogin=secret") && command.contains("jmxremote.port=7 "), command);
    assertFalse(said.contains("secret") || said.contains("ignored"), said);
  }

  @Test
  void restartKeepsTheOptionsOfZooKeepersScriptOnce() throws Exception {
    write(
        dir.resolve("java.env"),
        "SERVER_JVMFLAGS=-Da=b\nexport JVMFLAGS=-agentlib:x\nCLASSPATH=/my.jar\n");
    release.startDaemon("zkServer.sh", "start", first);

    release.startDaemon("castellan", "restart", "--zoo-cfg", first);

    for (String option :
        List.of("-Da=b", "-agentlib:x", "-Xss", ":/my.jar", "daemon.pidFile", "readyFile")) {
      assertEquals(
          1, release.arguments().stream().filter(word -> word.contains(option)).count(), option);
    }
  }

  @Test
  void restartDropsAnOptionThatTheLastReleaseGaveToJava17() throws Exception {
    String option = "-XX:PerfDataSamplingInterval=1000";
    write(dir.resolve("java.env"), "SERVER_JVMFLAGS=" + option + "\n");
    release.startDaemon("zkServer.sh", "start", first);
    assertTrue(release.arguments().contains(option));

    release.startDaemon("castellan", "restart", "--zoo-cfg", first);

    assertFalse(release.arguments().contains(option));
  }

  @Test
  void restartOutlivesTheDaemonsWorkingDirectory() throws Exception {
    Path work = Files.createDirectory(dir.resolve("work"));
    release.startDaemon(
        "/usr/bin/env",
        "-C",
        work.toString(),
        release.home + "/bin/castellan",
        "start",
        "--zoo-cfg",
        first);
    Files.delete(work);

    release.startDaemon("castellan", "restart", "--zoo-cfg", first);

    assertEquals(Path.of("").toRealPath(), release.workingDirectory());
  }

  @Test
  void emptyFileLeavesOutOneSideButSelectsNoDaemon() throws Exception {
    long pid =
        release.startDaemon("castellan", "start", "--zoo-cfg", "", "--server-properties", first);

    assertFalse(release.arguments().contains("--zoo-cfg"));
    assertEquals(2, release.run("castellan", "stop", "--zoo-cfg", "").exitCode());
    assertTrue(isRunning(pid));
  }

  @Test
  void restartByPidFileKeepsTheDaemonsFiles() throws Exception {
    release.environment.put("CASTELLAN_PID_FILE", dir + "/my.pid");
    release.startDaemon("castellan", "start", "--zoo-cfg", first);
    List<String> before = release.arguments();

    release.startDaemon("castellan", "restart");

    assertEquals(before, release.arguments());
  }

  @Test
  void restartStopsNothingThatWouldNotStartAgain() throws Exception {
    long pid = release.startDaemon("castellan", "start");
    long zooKeeper = release.startDaemon("zkServer.sh", "start", first);

    release.reject("-XX:+Typo");
    release.environment.put("CASTELLAN_OPTS", "-XX:+Typo");
    assertRefused("rejected -XX:+Typo", "castellan", "restart");
    release.environment.put("CASTELLAN_OPTS", "-javaagent:" + dir + "/none.jar=1");
    assertRefused("cannot read the agent", "castellan", "restart");
    release.environment.remove("CASTELLAN_OPTS");
    release.reject("check");
    assertRefused("rejected check", "castellan", "restart");
    assertRefused("rejected check", "zkServer.sh", "restart", first);
    release.environment.put("LOG_DIR", first + "/logs");
    assertRefused("LOG_DIR is not writable", "castellan", "restart");

    assertTrue(isRunning(pid) && isRunning(zooKeeper));
  }

  @Test
  void restartWithoutProcTakesNewValuesButDropsNothing() throws Exception {
    // Like a daemon of release 0.4, this one has no directory or variables on its command line.
    long pid = release.startDaemon("castellan", "start", "--amqp", "--override", "a=a secret");
    hideProc();
    assertRefused("lose --amqp, --override a. ", "castellan", "restart", "--override", "ab=1");
    assertTrue(isRunning(pid));

    release.environment.put("CASTELLAN_OPTS", "-Xmx300m");
    release.startDaemon("castellan", "restart", "--amqp", "--override", "a=2");
    assertFalse(isRunning(pid));
    assertTrue(release.arguments().containsAll(List.of("-Xmx300m", "--amqp", "a=2")));

    release.environment.remove("CASTELLAN_OPTS");
    assertRefused("lose CASTELLAN_OPTS. ", "castellan", "restart", "--amqp", "--override=a=2");
  }

  @Test
  void restartWithoutProcKeepsTheDirectoryAndTheFiles() throws Exception {
    hideProc();
    release.environment.put("CASTELLAN_PID_FILE", dir + "/my.pid");
    release.startDaemon(
        "/usr/bin/env",
        "-C",
        dir.toString(),
        release.home + "/bin/castellan",
        "start",
        "--zoo-cfg",
        first);
    assertRefused("lose --zoo-cfg", "castellan", "restart");

    release.startDaemon("castellan", "restart", "--zoo-cfg", first, "--amqp");

    assertEquals(dir.toRealPath(), release.workingDirectory());
  }

  /** Makes this copy of the scripts find daemons as on macOS. */
  private void hideProc() throws IOException {
    for (String part : List.of("control", "daemons", "restart")) {
      Path script = release.home.resolve("libexec/castellan-" + part + ".sh");
      write(script, Files.readString(script).replace("/proc/", "/no-proc/"));
    }
  }

  private void assertRefused(String reason, String... command) throws Exception {
    ScriptResult result = release.run(command);
    assertEquals(2, result.exitCode(), result::toString);
    assertTrue(
        result.err().contains(reason) && result.err().contains("not stopped"), result::toString);
  }

  @Test
  void modeAndPortOffsetNameADaemon() throws Exception {
    long plain = release.startDaemon("castellan", "start");
    long moved = release.startDaemon("castellan", "start", "--port-offset", "100");
    long kraft = release.startDaemon("castellan", "start", "--kraft", "--port-offset", "200");
    List<String> before = release.arguments();
    assertTrue(
        before.containsAll(
            List.of(
                "--port-offset=200",
                release.home + "/config/server-kraft.properties",
                "-Dcastellan.console.default.listener=127.0.0.1:8248")),
        before::toString);

    assertTrue(
        release
            .succeed("castellan", "status")
            .out()
            .contains(kraft + ": --kraft --port-offset 200\n"));
    assertEquals(3, release.run("castellan", "status", "--kraft").exitCode());
    release.succeed("castellan", "stop", "--port-offset=100");
    release.succeed("castellan", "stop", "--port-offset=100");
    assertTrue(isRunning(plain) && !isRunning(moved) && isRunning(kraft));
    release.succeed("castellan", "stop");
    release.startDaemon("castellan", "restart");

    assertFalse(isRunning(kraft));
    assertEquals(before, release.arguments());
  }

  @Test
  void startPrintsTheServersWarnings() throws Exception {
    write(release.java.resolve("warnings"), "warning: 100% open\nwarning: no TLS\n");

    String said = release.succeed("castellan", "start").err();

    assertTrue(
        said.startsWith("castellan: warning: 100% open\ncastellan: warning: no TLS\n"), said);
  }

  @Test
  void ignoresDaemonOfAnotherInstallationEvenIfItsPidFileWasCopied() throws Exception {
    try (MockReleaseDirectory other = new MockReleaseDirectory(dir.resolve("two"))) {
      long pid = other.startDaemon("castellan", "start");
      write(release.home.resolve("data/castellan.pid"), pid + "\n");

      assertEquals(3, release.run("castellan", "status").exitCode());
      release.succeed("castellan", "stop");
      release.succeed("castellan", "stop", "--all");

      assertTrue(isRunning(pid));
    }
  }

  @Test
  void namesTheOtherInstallationThatRunsTheSameFile() throws Exception {
    try (MockReleaseDirectory other = new MockReleaseDirectory(dir.resolve("two"))) {
      long pid = other.startDaemon("castellan", "start", "--server-properties", first);

      for (String command : List.of("stop", "restart", "status")) {
        ScriptResult result = release.run("castellan", command, "--server-properties", first);
        assertEquals(command.equals("status") ? 4 : 1, result.exitCode(), result::toString);
        assertTrue(result.err().contains("Use " + dir.resolve("two")), result::toString);
      }
      release.succeed("castellan", "stop", "--server-properties", second);

      assertTrue(isRunning(pid));
    }
  }

  @Test
  void startCommandReportsThatServerIsWaitingForQuorum() throws Exception {
    write(release.java.resolve("progress"), "configured by /etc/logback.xml\nno quorum\n");
    release.environment.put("CASTELLAN_START_TIMEOUT", "1000");

    ScriptResult result =
        release.succeed("castellan", "start", "--zoo-cfg", first, "--server-properties", second);

    assertTrue(result.err().contains("waiting for a ZooKeeper quorum"), result.err());
    assertTrue(result.err().contains("the log that /etc/logback.xml configures"), result.err());
  }

  @Test
  void startCommandDoesNotMentionZooKeeperToAKraftNode() throws Exception {
    write(release.java.resolve("progress"), "no quorum\n");
    release.environment.put("CASTELLAN_START_TIMEOUT", "1000");

    String err = release.succeed("castellan", "start", "--server-properties", second).err();

    assertTrue(err.contains("waiting for the controller quorum"), err);
    assertFalse(err.contains("ZooKeeper"), err);
  }

  /** BusyBox's grep -F sees a command line only up to its first zero byte. */
  @Test
  void stopCommandFindsDaemonWithBusyBoxGrep() throws Exception {
    try (var odd = new MockReleaseDirectory(dir.resolve("two"), "my [old] castellan^$")) {
      String grep =
          """
          #!/usr/bin/env bash
          [[ $1 != -*F* || $* != */cmdline* ]] && PATH=${PATH#*:} exec grep "$@"
          """;
      assertTrue(write(dir.resolve("busybox/grep"), grep).toFile().setExecutable(true));
      odd.environment.put("PATH", dir.resolve("busybox") + ":" + System.getenv("PATH"));
      long pid = odd.startDaemon("castellan", "start", "--zoo-cfg", first);

      odd.succeed("castellan", "stop");

      assertFalse(isRunning(pid));
    }
  }

  @Test
  void ignoredOptionAndTimeoutWithAUnitAreNamed() throws Exception {
    String err =
        release.succeed("castellan", "stop", "--zoo-cfg", first, "--zoo-cfg", second).err();
    assertTrue(err.contains("--zoo-cfg is given twice"), err);

    release.environment.put("CASTELLAN_STOP_TIMEOUT", "2m");
    ScriptResult result = release.run("castellan", "stop");
    assertEquals(2, result.exitCode());
    assertTrue(result.err().contains("must be a number of seconds"), result.err());
  }
}
