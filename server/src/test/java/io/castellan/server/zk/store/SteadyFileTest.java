package io.castellan.server.zk.store;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SteadyFileTest {
  private static final int STEPS = 8;

  @TempDir Path directory;

  @Test
  void throttlesWritesUntilCallerIsWaiting() throws IOException {
    byte[] bytes = new byte[STEPS << 19];
    new Random(1).nextBytes(bytes);
    Path file = directory.resolve("file");
    AtomicInteger asked = new AtomicInteger();
    long begunNanos = System.nanoTime();
    try (FileChannel channel =
            FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        SteadyFile steady = new SteadyFile(channel, () -> asked.incrementAndGet() > STEPS / 2)) {
      steady.write(bytes, 0, bytes.length);
      steady.force();
    }
    long tookMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begunNanos);
    assertEquals(STEPS, asked.get(), "urgency is checked after each step");
    assertTrue(tookMs >= STEPS / 2 * 25L, "ms: " + tookMs);
    assertArrayEquals(bytes, Files.readAllBytes(file));
  }
}
