package io.castellan.server.main;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that the training run for the class data archive succeeds. The start scripts hide a failure
 * of that run, because it only makes startup slower.
 */
class ClassArchiveTest {
  @Test
  @Tag("slow")
  void allRequestsSucceedInClassArchiveTrainingRun(@TempDir Path dir) throws Exception {
    Path output = dir.resolve("output");
    Process training =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-cp",
                System.getProperty("java.class.path"),
                ClassArchive.class.getName(),
                dir.toString(),
                "150")
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      assertTrue(training.waitFor(3, TimeUnit.MINUTES), "The training run did not exit");
      assertEquals(0, training.exitValue(), Files.readString(output));
    } finally {
      training.destroyForcibly();
    }

    String segment = "00000000000000000000.log";
    long backlogBytes = 2_700_000;
    assertTrue(Files.size(dir.resolve("kafka/training-0/" + segment)) > backlogBytes + 150_000);
    assertTrue(Files.size(dir.resolve("kafka/__consumer_offsets-0/" + segment)) > 0);
  }
}
