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

class ThrottledFileOutputTest {
  private static final int STEPS = 8;

  @TempDir Path directory;

  @Test
  void stopsThrottlingOnceFileWriteBecomesUrgent() throws IOException {
    byte[] bytes = new byte[STEPS << 19];
    new Random(1).nextBytes(bytes);
    Path file = directory.resolve("file");
    AtomicInteger urgencyChecks = new AtomicInteger();
    long startNanos = System.nanoTime();
    try (FileChannel channel =
            FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        ThrottledFileOutput throttled =
            new ThrottledFileOutput(channel, () -> urgencyChecks.incrementAndGet() > STEPS / 2)) {
      throttled.write(bytes, 0, bytes.length);
      throttled.fsync();
    }
    long tookMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
    assertEquals(STEPS, urgencyChecks.get(), "urgency is checked after each step");
    assertTrue(tookMs >= STEPS / 2 * 25L, "ms: " + tookMs);
    assertArrayEquals(bytes, Files.readAllBytes(file));
  }
}
