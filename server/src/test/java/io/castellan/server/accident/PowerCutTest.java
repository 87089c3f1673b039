package io.castellan.server.accident;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.castellan.testing.FullMatrix;
import io.castellan.testing.RealTimers;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs {@link PowerCuts}, which really lose unsynced pages, in a JVM with a mount namespace of its
 * own. Each cell leaves its log in {@code target/accidents}.
 */
@Tag("slow")
@RealTimers
class PowerCutTest {
  @TempDir Path directory;

  @Test
  void whatOneDiskHasKeptIsServed() throws Exception {
    run(
        System.getProperty(
                "castellan.cuts",
                "KRAFT_3.FIRST_HAS_ALL,AMQP_3.LAST_HAS_ALL,ZOOKEEPER_1.NONE_HAS_ALL,AMQP_1.FULL_AT_START")
            .split(",", -1));
  }

  @FullMatrix
  @ParameterizedTest
  @MethodSource
  void furtherCuts(String cell) throws Exception {
    run(cell);
  }

  static Stream<String> furtherCuts() {
    return Stream.concat(
        Stream.of("KAFKA_ZK_3", "KRAFT_3", "KRAFT_ISOLATED_3", "AMQP_3", "AMQP_KRAFT_3")
            .flatMap(cluster ->
                Stream.of(".FIRST_HAS_ALL", ".LAST_HAS_ALL", ".NONE_HAS_ALL").map(cluster::concat)),
        Stream.of(
            "ZOOKEEPER_3.NONE_HAS_ALL",
            "KAFKA_ZK_1.NONE_HAS_ALL",
            "KRAFT_1.NONE_HAS_ALL",
            "AMQP_1.NONE_HAS_ALL",
            "KAFKA_ZK_3.COMPACTION",
            "KRAFT_3.COMPACTION"));
  }

  private void run(String... cells) throws Exception {
    assumeTrue(
        Files.isWritable(Path.of("/dev/loop-control"))
            && new ProcessBuilder("unshare", "--mount", "true").start().waitFor() == 0,
        "needs root and loop devices");
    List<String> command = new ArrayList<>(List.of("unshare", "--mount", "--propagation=private"));
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
    System.getProperties().stringPropertyNames().stream()
        .filter(name -> name.startsWith("castellan."))
        .forEach(name -> command.add("-D" + name + "=" + System.getProperty(name)));
    command.addAll(
        List.of(
            "-cp",
            System.getProperty("java.class.path"),
            PowerCuts.class.getName(),
            directory.toString()));
    command.addAll(List.of(cells));
    Path output = directory.resolve("output");
    Process process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      assertEquals(0, process.waitFor(), Files.readString(output));
    } finally {
      process.destroyForcibly().waitFor();
    }
  }
}
