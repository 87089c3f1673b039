package io.castellan.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a cluster that is still running when its JVM exits. */
@Tag("slow")
class UnclosedClusterTest {
  @Test
  void jvmExitDeletesDirectoryAndLogsNoDiskFailure(@TempDir Path directory) throws Exception {
    Path temporary = Files.createDirectory(directory.resolve("tmp"));
    Path output = directory.resolve("output");
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Djava.io.tmpdir=" + temporary,
                "-Dcastellan.log.level=WARN",
                "-cp",
                System.getProperty("java.class.path"),
                UnclosedClusterTest.class.getName())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      assertTrue(process.waitFor(5, TimeUnit.MINUTES), "the JVM did not exit");
      assertEquals(0, process.exitValue(), Files.readString(output));
    } finally {
      process.destroyForcibly();
    }
    assertEquals(
        List.of(),
        Files.readAllLines(output).stream().filter(line -> line.contains("director")).toList());
    try (Stream<Path> left = Files.list(temporary)) {
      assertEquals(
          List.of(), left.filter(path -> path.toString().contains("castellan-testkit-")).toList());
    }
  }

  public static void main(String[] args) {
    // With many files and frequent checkpoints, a checkpoint is due while the files are deleted.
    EmbeddedCastellan.builder()
        .brokerConfig("replica.high.watermark.checkpoint.interval.ms", "1")
        .brokerConfig("log.initial.task.delay.ms", "0")
        .topic("orders", 200)
        .start();
    System.exit(0);
  }
}
