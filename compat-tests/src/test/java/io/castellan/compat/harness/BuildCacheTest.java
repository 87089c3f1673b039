package io.castellan.compat.harness;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.castellan.testing.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BuildCacheTest {
  @TempDir Path directory;

  @Test
  void callerThatArrivesDuringABuildTakesItsResult() throws Exception {
    Path file = directory.resolve("cache/a.jar");
    FutureTask<Path> second = new FutureTask<>(() -> BuildCache.get(file, writing("second")));
    Thread waiter = new Thread(second);

    BuildCache.get(
        file,
        work -> {
          waiter.start();
          Await.until("the second caller", () -> waiter.getState() == Thread.State.BLOCKED);
          return writing("first").run(work);
        });

    assertEquals("first", Files.readString(second.get()));
  }

  @Test
  void unfinishedBuildIsNotUsed() throws IOException {
    Path file = directory.resolve("a.jar");
    Files.writeString(directory.resolve("a.jar.tmp"), "from a killed run");
    BuildCache.Build failing =
        work -> {
          throw new IOException("failed after " + writing("half").run(work));
        };

    assertThrows(IOException.class, () -> BuildCache.get(file, failing));
    assertFalse(Files.exists(file));
    assertEquals("whole", Files.readString(BuildCache.get(file, writing("whole"))));
  }

  private static BuildCache.Build writing(String text) {
    return work -> Files.writeString(work.resolve("result"), text);
  }
}
