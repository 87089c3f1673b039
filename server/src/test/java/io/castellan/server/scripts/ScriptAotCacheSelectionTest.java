package io.castellan.server.scripts;

import static io.castellan.server.scripts.MockReleaseDirectory.write;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests when the scripts create, and how they choose between, the ahead-of-time cache and the class
 * data archive.
 */
@EnabledOnOs({OS.LINUX, OS.MAC})
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("slow")
class ScriptAotCacheSelectionTest {
  private static final List<String> AOT_CACHE = List.of("-XX:AOTCache");
  private static final List<String> CLASS_ARCHIVE =
      List.of("-XX:SharedArchiveFile", "-Xshare:auto");

  private final MockReleaseDirectory release;

  ScriptAotCacheSelectionTest(@TempDir Path dir) throws IOException {
    release = new MockReleaseDirectory(dir);
  }

  @AfterEach
  void close() throws IOException {
    release.close();
  }

  @ParameterizedTest
  @CsvSource({
    "castellan run",
    "kafka-server-start.sh server.properties",
    "zkServer.sh start-foreground ./zoo.cfg",
    "rabbitmq-server"
  })
  void firstStartLeavesTheArchivesToTheServer(String command) throws Exception {
    release.succeed(command.replace("./", release.home + "/config/").split(" ", 3));

    assertFalse(Files.exists(release.java.resolve("trainer")));
    assertEquals(List.of(), archiveOptions());
    assertEquals("jsa,aot", missingArchives());
  }

  @Test
  void startUsesWhatTheArchiverHasCreatedSoFar() throws Exception {
    assertEquals(0, archiver("jsa").waitFor());
    release.succeed("castellan", "run");
    assertEquals(CLASS_ARCHIVE, archiveOptions());
    assertEquals("aot", missingArchives());

    assertEquals(0, archiver("aot").waitFor());
    release.succeed("castellan", "run");
    assertEquals(AOT_CACHE, archiveOptions());
    assertEquals("", missingArchives());
    // Nothing that a stop script or a monitor searches for.
    assertEquals(
        "./class-archiver @arguments\n", Files.readString(release.java.resolve("trainer")));
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void archiverRunsOnceAtATimeAndEndsWithTheServer() throws Exception {
    Path hold = release.java.resolve("hold");
    assertEquals(0, new ProcessBuilder("mkfifo", hold.toString()).start().waitFor());
    Process archiver = archiver("jsa");
    long trainer = Long.parseLong(Files.readAllLines(hold).get(0));
    assertEquals(
        release.java + "/bin/renice -n 19 -p " + archiver.pid() + "\n",
        Files.readString(release.java.resolve("bin/renice.called")));

    assertEquals(0, archiver("jsa").waitFor());
    release.succeed("castellan", "run");
    assertTrue(MockReleaseDirectory.isRunning(trainer));

    archiver.getOutputStream().close();
    archiver.waitFor();
    assertFalse(MockReleaseDirectory.isRunning(trainer));
    assertEquals(0, Path.of(release.environment.get("TMPDIR")).toFile().list().length);
    release.succeed("castellan", "run");
    assertEquals("jsa,aot", missingArchives(), "an interrupted training is repeated");
  }

  @ParameterizedTest
  @CsvSource({
    "proc/meminfo, MemAvailable: 500000 kB, 'jsa,aot'",
    "cgroup/memory.max, 2147483648, 'jsa,aot'",
    "cgroup/cpu.max, 200000 100000, aot"
  })
  void archiverLeavesScarceResourcesToTheServer(String file, String text, String missing)
      throws Exception {
    write(release.java.resolve("proc/self/cgroup"), "0::/\n");
    write(release.java.resolve(file), text + "\n");

    assertEquals(0, archiver("jsa", "aot").waitFor());

    release.succeed("castellan", "run");
    assertEquals(missing, missingArchives());
  }

  @ParameterizedTest
  @CsvSource({
    "CASTELLAN_OPTS, -javaagent:exporter.jar, castellan run",
    "JDK_JAVA_OPTIONS, --add-opens=java.base/java.util=ALL-UNNAMED, castellan run",
    "CASTELLAN_OPTS, -XX:+UseZGC, castellan run",
    "KAFKA_HEAP_OPTS, -Xms1g -Xmx32g, kafka-server-start.sh server.properties",
    "KAFKA_JMX_PORT, 9101, castellan run --from-env",
    "JMX_PORT, 9101, kafka-server-start.sh server.properties",
    "JMXPORT, 9101, zkServer.sh start-foreground ./zoo.cfg"
  })
  void usesCdsArchiveWhenOptionsRuleOutAotCache(String variable, String value, String command)
      throws Exception {
    release.succeed("castellan", "version");
    release.environment.put(variable, value);

    release.succeed(command.replace("./", release.home + "/config/").split(" ", 3));

    assertEquals(CLASS_ARCHIVE, archiveOptions());
  }

  @Test
  void failedAotCacheCreationFallsBackToCdsArchiveWithoutRetry() throws Exception {
    write(release.java.resolve("no-aot"), "");
    assertEquals(0, archiver("jsa", "aot").waitFor());

    release.succeed("castellan", "run");
    assertEquals("", missingArchives());
    assertEquals(CLASS_ARCHIVE, archiveOptions());
  }

  @Test
  void archiveThatCannotBeFsyncedIsNotUsed() throws Exception {
    Path sync = write(release.java.resolve("bin/sync"), "#!/bin/sh\nexit 1\n");
    assertTrue(sync.toFile().setExecutable(true));
    assertEquals(0, archiver("jsa", "aot").waitFor());

    release.succeed("castellan", "run");
    assertEquals(List.of(), archiveOptions());
  }

  @ParameterizedTest
  @CsvSource({"JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS"})
  void silencingTheArchivesKeepsTheOperatorsGcLog(String variable) throws Exception {
    release.succeed("castellan", "run");
    assertTrue(release.arguments().contains("-Xlog:disable"));

    release.environment.put(variable, "-Xlog:gc*:file=gc.log");
    release.succeed("castellan", "run");
    assertEquals(
        List.of("-Xlog:aot*=off,cds*=off"),
        release.arguments().stream().filter(word -> word.startsWith("-Xlog")).toList());
  }

  @Test
  void aotCacheIsCreatedWithoutCpuSpecificMachineCode() throws Exception {
    release.succeed("castellan", "version");

    List<String> arguments = Files.readAllLines(release.java.resolve("aot-arguments"));
    assertTrue(arguments.contains("-XX:-AOTAdapterCaching"), arguments::toString);
  }

  @Test
  void aotCacheIsCreatedWithoutMethodProfiles() throws Exception {
    release.succeed("castellan", "version");

    List<String> arguments = Files.readAllLines(release.java.resolve("record-arguments"));
    assertTrue(arguments.contains("-XX:-AOTRecordTraining"), arguments::toString);
  }

  @Test
  void userSuppliedAotCacheOverridesDefaultCacheAndCdsArchive() throws Exception {
    release.environment.put("CASTELLAN_OPTS", "-XX:AOTCache=own.aot");

    release.succeed("castellan", "run");

    assertEquals(AOT_CACHE, archiveOptions());
    assertTrue(release.arguments().contains("-XX:AOTCache=own.aot"));
  }

  @Test
  void readOnlyInstallationStoresAotCacheInHomeDirectory() throws Exception {
    release.makeReadOnly();

    release.succeed("castellan", "version");
    release.succeed("castellan", "run");

    String prefix = "-XX:AOTCache=" + release.environment.get("HOME") + "/.cache/castellan/";
    assertTrue(release.arguments().stream().anyMatch(word -> word.startsWith(prefix)));
    assertFalse(Files.exists(release.home.resolve("lib/cds")));
  }

  /** Starts the archiver as a server with a heap of 1 GiB does. */
  private Process archiver(String... kinds) throws IOException {
    ProcessBuilder builder = new ProcessBuilder("bash", "class-archiver.sh", "--beside", "1024");
    builder.command().addAll(List.of(kinds));
    builder.environment().putAll(release.environment);
    // At the lowest priority it would starve on a busy machine, so these only record the request.
    for (String tool : List.of("renice", "ionice")) {
      Path fake = release.java.resolve("bin/" + tool);
      assertTrue(
          write(fake, "#!/bin/sh\necho \"$0 $*\" >\"$0.called\"\n").toFile().setExecutable(true));
    }
    builder.environment().merge("PATH", release.java + "/bin", (path, fakes) -> fakes + ":" + path);
    builder.environment().put("CASTELLAN_PROC_ROOT", release.java.resolve("proc").toString());
    builder.environment().put("CASTELLAN_CGROUP_ROOT", release.java.resolve("cgroup").toString());
    return builder.directory(release.home.resolve("libexec").toFile()).start();
  }

  /** Returns the archives that the script last told the server to create. */
  private String missingArchives() throws IOException {
    String flag = "-Dcastellan.archiver.kinds=";
    return release.arguments().stream()
        .filter(word -> word.startsWith(flag))
        .map(word -> word.substring(flag.length()))
        .findFirst()
        .orElse("");
  }

  /**
   * Returns the AOT cache and class data sharing options that the script last passed to the JVM,
   * without their file names.
   */
  private List<String> archiveOptions() throws IOException {
    return release.arguments().stream()
        .filter(word -> word.matches("-XX:(AOT|Shared).*|-Xshare.*"))
        .map(word -> word.replaceFirst("=.*", ""))
        .toList();
  }
}
