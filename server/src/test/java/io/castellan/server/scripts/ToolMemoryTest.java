package io.castellan.server.scripts;

import static io.castellan.server.scripts.MockReleaseDirectory.write;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs the tools' scripts as in the image, in a simulated cgroup of 256 MiB. */
@EnabledOnOs(OS.LINUX)
class ToolMemoryTest {
  private final MockReleaseDirectory release;
  private final Path proc;
  private final Path cgroup;
  private final Path jar;

  ToolMemoryTest(@TempDir Path dir) throws IOException {
    release = new MockReleaseDirectory(dir);
    jar = release.installTools();
    proc = dir.resolve("proc");
    cgroup = dir.resolve("cgroup");
    release.environment.put("CASTELLAN_PROC_ROOT", proc.toString());
    release.environment.put("CASTELLAN_CGROUP_ROOT", cgroup.toString());
    Files.createDirectory(release.home.resolve("docker"));
    write(proc.resolve("self/cgroup"), "0::/\n");
    write(proc.resolve("1/comm"), "tini\n");
    write(cgroup.resolve("memory.max"), (256 << 20) + "\n");
    use(0);
  }

  @Test
  void heapFollowsWhatTheServerLeavesAndIgnoresThePageCache() throws Exception {
    assertEquals("-Xmx128m", heapOf("castellan backup"));

    use(102);
    for (String tool :
        List.of(
            "castellan backup",
            "castellan check --from-env",
            "kafka-topics.sh",
            "kafka-run-class.sh kafka.tools.StateChangeLogMerger",
            "zkCli.sh",
            "zookeeper-shell.sh z",
            "rabbitmqctl status")) {
      assertEquals("-Xmx60m", heapOf(tool), tool);
      assertTrue(release.arguments().contains("-XX:MaxDirectMemorySize=30m"), tool);
    }

    write(
        cgroup.resolve("memory.stat"),
        "rss 1\ntotal_cache 99999999\ntotal_rss " + (132 << 20) + "\n");
    assertEquals("-Xmx40m", heapOf("castellan backup"));

    write(cgroup.resolve("memory.max"), (4L << 30) + "\n");
    assertEquals("-Xmx1g", heapOf("castellan backup"));
  }

  @Test
  void usersSizesWin() throws Exception {
    assertEquals(
        "-Xmx256m", heapOf("kafka-run-class.sh -Xms200m kafka.tools.StateChangeLogMerger"));
    release.environment.put("KAFKA_HEAP_OPTS", "-Xmx201m");
    assertEquals("-Xmx201m", heapOf("kafka-topics.sh"));
    release.environment.put("ZK_CLIENT_HEAP", "202");
    assertEquals("-Xmx202m", heapOf("zkCli.sh"));
    assertEquals("-Xmx202m", heapOf("zkTxnLogToolkit.sh log"));
    release.environment.put("CASTELLAN_OPTS", "-Xmx203m");
    assertEquals("-Xmx203m", heapOf("castellan backup"));
    release.environment.put("CASTELLAN_TOOL_OPTS", "-Xmx256m");
    assertEquals("-Xmx256m", heapOf("castellan check --from-env"));
  }

  @Test
  void servicesAreNotSlowedDown() throws Exception {
    assertEquals("-Xmx256m", heapOf("kafka-mirror-maker.sh"));
    assertEquals("-Xmx256m", heapOf("kafka-run-class.sh com.example.Application"));
    assertEquals(
        "-Xmx2g", heapOf("kafka-run-class.sh org.apache.kafka.connect.cli.ConnectDistributed"));

    assertEquals("-Xmx128m", heapOf("castellan mirror"));
    assertEquals("-XX:TieredStopAtLevel=4", lastOption("-XX:TieredStopAtLevel"));
  }

  @Test
  void consumerFetchesLessUnlessTheUserSaysHowMuch() throws Exception {
    String size = "fetch.max.bytes=4194304";
    release.succeed("kafka-console-consumer.sh", "--topic", "t");
    assertTrue(release.arguments().containsAll(List.of("--command-property", size)));

    release.succeed("kafka-console-consumer.sh", "--consumer-property", "a=b");
    assertTrue(release.arguments().contains(size));
    assertFalse(release.arguments().contains("--command-property"));

    Path file = write(release.home.resolve("client.properties"), "fetch.max.bytes=9\n");
    release.succeed("kafka-console-consumer.sh", "--command-config=" + file);
    assertFalse(release.arguments().contains(size));
  }

  @Test
  void toolDoesNotStartInAFullContainerUnlessThatCanSwap() throws Exception {
    use(230);
    write(proc.resolve("meminfo"), "MemTotal: 8000000 kB\nSwapFree:  1000000 kB\n");
    release.succeed("rabbitmqctl", "status");

    write(cgroup.resolve("memory.swap.max"), "0\n");
    var result = release.run("rabbitmqctl", "status");
    assertEquals(1, result.exitCode());
    assertTrue(result.toString().contains("only 26 MiB of the container's 256"), result::toString);
  }

  @Test
  void toolIsKilledBeforeTheContainerIsFull() throws Exception {
    use(100);
    write(
        release.java.resolve("bin/java"),
        """
        #!/bin/sh
        echo anon 260000000 >"$CASTELLAN_CGROUP_ROOT/memory.stat"
        exec sleep 30
        """);

    assertEquals(137, release.run("kafka-topics.sh").exitCode());
  }

  @Test
  void slimImageNamesAnotherCommandInsteadOfDownloading() throws Exception {
    write(release.home.resolve("docker/slim"), "");
    release.succeed("kafka-topics.sh");

    Files.delete(jar);
    var result = release.run("kafka-topics.sh");
    assertEquals(1, result.exitCode());
    assertTrue(result.toString().contains("Use \"castellan topic\""), result::toString);
  }

  private void use(int mib) throws IOException {
    write(
        cgroup.resolve("memory.stat"),
        "anon %d\nfile %d\nactive_anon 99999999\n".formatted(mib << 20, (256 - mib) << 20));
  }

  private String heapOf(String command) throws Exception {
    release.succeed(command.split(" "));
    return lastOption("-Xmx");
  }

  /** The last one counts. */
  private String lastOption(String prefix) throws IOException {
    return release.arguments().stream()
        .filter(word -> word.startsWith(prefix))
        .reduce("", (first, last) -> last);
  }
}
