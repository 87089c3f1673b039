package io.castellan.server.logging;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.castellan.testing.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ProcessLogTest {
  private static final int EXIT_CODE = 42;

  @Test
  void haltGivesUpOnAStalledOutput(@TempDir Path directory) throws Exception {
    Path output = directory.resolve("output");
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                StalledProcess.class.getName())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      Await.until("the halt", () -> !process.isAlive());
      assertEquals(EXIT_CODE, process.exitValue(), Files.readString(output));
    } finally {
      process.destroyForcibly().waitFor();
    }
  }

  static final class StalledProcess {
    private StalledProcess() {}

    public static void main(String[] args) {
      Runnable never = new CompletableFuture<>()::join;
      var root = new LogOutputs.Entry("INFO", Map.of(), true);
      ProcessLog.use(
          Path.of("logback.xml"),
          new LogOutputs(Map.of(LoggerLevelManager.ROOT, root), event -> true, never),
          false);
      ProcessLog.halt(EXIT_CODE);
    }
  }
}
