package io.castellan.server.scripts;

import static io.castellan.server.scripts.MockReleaseDirectory.write;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.server.scripts.ShellScriptRunner.ScriptResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Tests where the scripts of a release archive find their jar and write their files. */
@EnabledOnOs(OS.LINUX)
class ReleaseScriptFileLocationsTest {
  @TempDir Path dir;
  private MockReleaseDirectory release;

  @BeforeEach
  void install() throws IOException {
    dir = dir.toRealPath();
    release = new MockReleaseDirectory(dir);
  }

  @AfterEach
  void killDaemons() throws IOException {
    release.close();
  }

  @Test
  void versionOptionPrintsVersionWithoutCreatingFiles() throws Exception {
    List<Path> before = files(release.home);

    assertEquals(
        "castellan 1.2.3 (Java 25.0.1)\n", release.succeed("castellan", "--version").out());
    assertEquals(before, files(release.home));
  }

  @Test
  void readOnlyInstallationUsesTheUsersStateAndCacheDirectories() throws Exception {
    release.makeReadOnly();
    List<Path> before = files(release.home);
    Path state = dir.resolve("user/.local/state/castellan");

    release.succeed("castellan", "version");
    long pid = release.startDaemon("castellan", "start");

    assertEquals(state, release.workingDirectory());
    assertEquals(pid + "\n", Files.readString(state.resolve("data/castellan.pid")));
    assertTrue(
        release.arguments().contains("-Dcastellan.log.file=" + state + "/logs/castellan.log"));
    assertTrue(classArchive().startsWith(dir.resolve("user/.cache/castellan")));

    release.succeed("zookeeper-server-start.sh", release.home + "/config/zookeeper.properties");
    assertEquals(state, release.workingDirectory());
    release.succeed("kafka-storage.sh", "info", "-c", release.home + "/config/server.properties");
    assertEquals(state, release.workingDirectory());
    assertEquals(before, files(release.home));
  }

  @Test
  void everyScriptTellsACopyOfASampleWhereTheOriginalsDataIs() throws Exception {
    String broker =
        Files.copy(release.home.resolve("config/server.properties"), dir.resolve("k")).toString();
    String zooCfg = Files.copy(release.home.resolve("config/zoo.cfg"), dir.resolve("z")).toString();
    String flag = "-Dcastellan.sample.dir=" + release.home;
    release.environment.put("STATE_DIRECTORY", "");
    for (List<String> command :
        List.of(
            List.of("castellan", "run", "--server-properties", broker),
            List.of("castellan", "check", "--zoo-cfg", zooCfg),
            List.of("kafka-server-start.sh", broker),
            List.of("kafka-storage.sh", "info", "--config=" + broker),
            List.of("zookeeper-server-start.sh", zooCfg),
            List.of("zkServer.sh", "start-foreground", zooCfg))) {
      release.succeed(command.toArray(String[]::new));
      assertTrue(release.arguments().contains(flag), command::toString);
    }

    release.environment.put("CASTELLAN_DATA_DIR", "/var/lib/castellan");
    release.succeed("kafka-server-start.sh", broker);
    assertFalse(release.arguments().contains(flag), "In the image, the data stays on the volume");
  }

  @Test
  void storesRuntimeFilesUnderTmpWhenHomeIsUnset() throws Exception {
    release.makeReadOnly();
    release.environment.put("HOME", "");

    release.succeed("castellan", "run");
    Path state = release.workingDirectory();
    assertEquals(dir.resolve("tmp"), state.getParent());

    Files.delete(state);
    Files.createSymbolicLink(state, dir.resolve("user"));
    ScriptResult refused = release.run("castellan", "run");
    assertEquals(1, refused.exitCode());
    assertTrue(refused.err().contains("Set XDG_STATE_HOME"), refused.err());
  }

  @Test
  void readOnlyInstallationStillUsesExistingDataDirectoryAndCdsArchive() throws Exception {
    release.succeed("castellan", "version");
    Files.createDirectories(release.home.resolve("data/kafka"));
    release.makeReadOnly();

    assertEquals("", release.succeed("castellan", "run").err());

    assertEquals(release.home, release.workingDirectory());
    assertEquals(release.home.resolve("lib/cds"), classArchive().getParent());
  }

  @Test
  void replacesCdsArchiveEvenIfNewJarHasSameSizeAndModificationTime() throws Exception {
    Path jar = release.home.resolve("lib/castellan-server.jar");
    Files.setLastModifiedTime(write(jar, "old"), FileTime.fromMillis(0));
    release.succeed("castellan", "version");
    release.succeed("castellan", "run");
    Path old = classArchive();

    Files.setLastModifiedTime(write(jar, "new"), FileTime.fromMillis(0));
    release.succeed("castellan", "version");
    release.succeed("castellan", "run");

    assertTrue(Files.exists(classArchive()));
    assertFalse(Files.exists(old));
  }

  @Test
  void scriptsPassOnLoggingFilesAndTheClassPath() throws Exception {
    write(release.home.resolve("conf/zoo.cfg"), "dataDir=" + dir + "\n");
    String[] zooKeeper = {"zkServer.sh", "start-foreground"};
    String[] kafka = {"kafka-server-start.sh", "server.properties"};
    String[] check = {"castellan", "check", "--zoo-cfg", release.home + "/conf/zoo.cfg"};
    release.environment.put("CLASSPATH", "");
    release.succeed(kafka);
    assertTrue(release.arguments().stream().noneMatch(word -> word.matches(".*logs?\\..*dir.*")));

    write(release.home.resolve("conf/logback.xml"), "");
    write(release.home.resolve("config/log4j2.yaml"), "");
    release.environment.put("CLASSPATH", "/a b/*");
    release.environment.put("ZOO_LOG4J_PROP", "WARN, FILE");
    release.environment.put("KAFKA_LOG4J_OPTS", "-Dlog4j.configuration=file:x");
    String classPath = release.home + "/lib/castellan-server.jar:/a b/*";
    String dirs = "-Dcastellan.log.config.dirs=" + release.home;

    for (String[] command : List.of(zooKeeper, check)) {
      release.succeed(command);
      assertArguments(
          classPath,
          dirs + "/conf",
          "-Dzookeeper.root.logger=WARN, FILE",
          "-Dzookeeper.log.dir=" + release.home + "/logs");
    }
    release.succeed(kafka);
    assertArguments(
        classPath,
        dirs + "/config",
        "-Dcastellan.log.config.samples=:" + release.home + "/config/log4j.properties:",
        "-Dlog4j.configuration=file:x",
        "-Dkafka.logs.dir=" + release.home + "/logs");
  }

  private void assertArguments(String... expected) throws IOException {
    List<String> arguments = release.arguments();
    assertTrue(arguments.containsAll(List.of(expected)), arguments::toString);
  }

  @Test
  void variablesAppendedToZkEnvTakeEffect() throws Exception {
    write(release.home.resolve("conf/zoo.cfg"), "dataDir=" + dir + "\n");
    Path zkEnv = release.home.resolve("bin/zkEnv.sh");
    write(zkEnv, Files.readString(zkEnv) + "SERVER_JVMFLAGS=\"-Xmx3g $SERVER_JVMFLAGS\"\n");

    release.succeed("zkServer.sh", "start-foreground");

    assertEquals(
        List.of("-Xmx3g"),
        release.arguments().stream().filter(word -> word.startsWith("-Xmx")).toList());
  }

  @Test
  void initScriptCanSourceZkEnv() throws Exception {
    Path script =
        write(
            release.home.resolve("bin/init"),
            """
            #!/bin/sh -eu
            ZOOBINDIR=${0%/*}
            . "$ZOOBINDIR/zkEnv.sh"
            printf '%s\\n' "$ZOOCFG" "$ZOO_LOG_DIR" "$JAVA"
            """);
    assertTrue(script.toFile().setExecutable(true));

    assertEquals(
        List.of(release.home + "/conf/zoo.cfg", release.home + "/logs", release.java + "/bin/java"),
        release.succeed("init").out().lines().toList());
  }

  @Test
  void heapAndJmxOptionsApplyToServerButNotToCheckCommand() throws Exception {
    release.environment.put("ZOO_HEAP_SIZE", "300");
    release.environment.put("KAFKA_OPTS", "-Da=* -javaagent:exporter.jar");
    release.environment.put("KAFKA_JMX_PORT", "tcp://10.0.0.1:9999");
    release.environment.put("JMX_PORT", "9101");
    List<String> serverOnly =
        List.of("-Xmx300m", "-javaagent:exporter.jar", "-Dcom.sun.management.jmxremote.port=9101");

    release.succeed("castellan", "run", "--from-env");
    List<String> run = release.arguments();
    release.succeed("castellan", "check", "--from-env");
    List<String> check = release.arguments();

    assertTrue(run.containsAll(serverOnly) && run.contains("-Da=*"), run::toString);
    assertTrue(check.contains("-Da=*"), check::toString);
    assertTrue(serverOnly.stream().noneMatch(check::contains), check::toString);

    release.environment.put("ZOO_HEAP_SIZE", "1g");
    assertEquals(2, release.run("castellan", "run", "--from-env").exitCode());
  }

  private Path classArchive() throws IOException {
    String flag = "-XX:AOTCache=";
    return release.arguments().stream()
        .filter(word -> word.startsWith(flag))
        .map(word -> Path.of(word.substring(flag.length())))
        .findFirst()
        .orElseThrow();
  }

  private static List<Path> files(Path root) throws IOException {
    try (Stream<Path> files = Files.walk(root)) {
      return files.sorted().toList();
    }
  }
}
