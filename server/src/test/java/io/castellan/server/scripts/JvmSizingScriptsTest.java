package io.castellan.server.scripts;

import static io.castellan.server.scripts.MockReleaseDirectory.write;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how the start scripts size the JVM, on simulated machines and cgroups. */
@EnabledOnOs({OS.LINUX, OS.MAC})
class JvmSizingScriptsTest {
  private static final long GIB = 1L << 30;

  private final MockReleaseDirectory release;
  private final Path proc;
  private final Path cgroups;

  JvmSizingScriptsTest(@TempDir Path dir) throws IOException {
    release = new MockReleaseDirectory(dir);
    proc = dir.resolve("proc");
    cgroups = dir.resolve("cgroup");
    release.environment.put("CASTELLAN_PROC_ROOT", proc.toString());
    release.environment.put("CASTELLAN_CGROUP_ROOT", cgroups.toString());
    release.environment.put("MALLOC_ARENA_MAX", "");
  }

  @AfterEach
  void close() throws IOException {
    release.close();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          0          | 1000   | ReservedCodeCacheSize=64m +UseSerialGC -Xmx400m MaxDirectMemorySize=200m arenas=2
          0-1        | 1950   | ReservedCodeCacheSize=64m +UseSerialGC -Xmx1024m MaxDirectMemorySize=512m arenas=2
          0-1        | 256000 | ReservedCodeCacheSize=64m +UseSerialGC -Xmx1g arenas=2
          0,2,4-5    | 31500  | ReservedCodeCacheSize=64m +UseG1GC -Xmx2g arenas=4
          0-7        | 15800  | +UseSerialGC -Xmx1g arenas=8
          0-15       | 7900   | +UseG1GC -Xmx1g arenas=7
          0-31,64-95 | 515000 | +UseG1GC -Xmx6g arenas=32
          """)
  void jvmIsSizedFromCoresAndMemory(String cpus, long memoryMib, String expected) throws Exception {
    machine(cpus, memoryMib);

    assertEquals(expected, sizing());
  }

  @Test
  void lowestCgroupV2LimitsOnPathToRootApply() throws Exception {
    machine("0-63", 515_000);
    write(proc.resolve("self/cgroup"), "0::/system.slice/castellan.service\n");
    write(cgroups.resolve("system.slice/memory.max"), 48 * GIB + "\n");
    write(cgroups.resolve("system.slice/cpu.max"), "max 100000\n");
    write(cgroups.resolve("system.slice/castellan.service/memory.max"), "max\n");
    write(cgroups.resolve("system.slice/castellan.service/cpu.max"), "1150000 100000\n");

    assertEquals("+UseG1GC -Xmx3g arenas=12", sizing());
  }

  @Test
  void cgroupV1LimitsApplyWhenContainerCgroupIsMountedAsRoot() throws Exception {
    machine("0-63", 515_000);
    write(proc.resolve("self/cgroup"), "4:memory:/docker/abc\n2:cpu,cpuacct:/docker/abc\n");
    write(cgroups.resolve("memory/memory.limit_in_bytes"), "9223372036854771712\n");
    write(cgroups.resolve("cpu/cpu.cfs_quota_us"), "-1\n");
    write(cgroups.resolve("cpu/cpu.cfs_period_us"), "100000\n");
    assertEquals("+UseG1GC -Xmx6g arenas=32", sizing());

    write(cgroups.resolve("memory/memory.limit_in_bytes"), GIB + "\n");
    write(cgroups.resolve("cpu/cpu.cfs_quota_us"), "50000\n");
    assertEquals(
        "ReservedCodeCacheSize=64m +UseSerialGC -Xmx409m MaxDirectMemorySize=204m arenas=2",
        sizing());
  }

  @Test
  void operatorSettingsOverrideSizing() throws Exception {
    machine("0-63", 515_000);
    release.environment.put("MALLOC_ARENA_MAX", "3");
    release.environment.put("CASTELLAN_OPTS", "-Xmx700m -XX:+UseParallelGC");

    assertEquals("-Xmx700m +UseParallelGC arenas=3", sizing());
  }

  @Test
  void maximumHeapIsNotLoweredBelowOperatorInitialHeap() throws Exception {
    machine("0", 1000);
    release.environment.put("CASTELLAN_OPTS", "-Xms512m");

    assertEquals("ReservedCodeCacheSize=64m +UseSerialGC -Xmx1g arenas=2", sizing());
  }

  @ParameterizedTest
  @CsvSource({
    "CASTELLAN_OPTS, -XX:InitialHeapSize=512m",
    "CASTELLAN_OPTS, '-Da=b\t-Xms512m'",
    "_JAVA_OPTIONS, -Xms512m"
  })
  void recognizesEveryWayOfSettingInitialHeapSize(String variable, String options)
      throws Exception {
    machine("0", 1000);
    release.environment.put(variable, options);

    assertEquals("ReservedCodeCacheSize=64m +UseSerialGC -Xmx1g arenas=2", sizing());
  }

  @Test
  void maximumHeapIsRaisedToOperatorInitialHeap() throws Exception {
    machine("0-1", 16_000);
    release.environment.put("CASTELLAN_OPTS", "-Xms4G");

    assertEquals("ReservedCodeCacheSize=64m +UseG1GC -Xmx4096m arenas=2", sizing());
  }

  @ParameterizedTest
  @CsvSource({"16000, '', -Xms96m", "16000, -Xmx64m, -Xms24m", "200, '', -Xms24m"})
  void initialHeapFitsTheMaximum(long memoryMib, String options, String expected) throws Exception {
    machine("0-1", memoryMib);
    release.environment.put("CASTELLAN_OPTS", options);

    release.succeed("castellan", "run");

    assertEquals(
        List.of(expected), release.arguments().stream().filter(a -> a.startsWith("-Xms")).toList());
  }

  private void machine(String cpus, long memoryMib) throws IOException {
    write(proc.resolve("self/status"), "Cpus_allowed:\tff\nCpus_allowed_list:\t" + cpus + "\n");
    write(proc.resolve("meminfo"), "MemTotal:   " + memoryMib * 1024 + " kB\nMemFree: 1 kB\n");
  }

  /**
   * Runs the start script, and returns the JVM's memory and garbage collector options (without
   * "-XX:") followed by the number of malloc arenas.
   */
  private String sizing() throws Exception {
    release.succeed("castellan", "run");
    return release.arguments().stream()
            .filter(word -> word.matches("-Xmx.*|-XX:(\\+Use.*GC|MaxDirect.*|ReservedCode.*)"))
            .map(word -> word.replace("-XX:", ""))
            .collect(Collectors.joining(" "))
        + " arenas="
        + Files.readString(release.java.resolve("arenas"));
  }
}
