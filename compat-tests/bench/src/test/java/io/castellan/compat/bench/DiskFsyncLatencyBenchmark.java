package io.castellan.compat.bench;

import io.castellan.compat.harness.TempServerDirectories;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;

/**
 * Measures the disk's fsync latency for small writes, without a server. It is a lower bound on the
 * latency of any durable write.
 */
final class DiskFsyncLatencyBenchmark {
  private static final int WRITE_BYTES = 300;
  private static final int FILE_BYTES = 1 << 24;

  private DiskFsyncLatencyBenchmark() {}

  /**
   * Writes to a preallocated file and fsyncs it at a fixed rate. Returns the p99.9 latency in
   * microseconds, measured from each write's scheduled time.
   *
   * @param rate writes per second
   */
  static double p999(TempServerDirectories workspace, int rate, int seconds) {
    Path file = workspace.directory("forces").resolve("written");
    long[] nanos = new long[rate * seconds];
    try (FileChannel channel =
        FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      channel.write(ByteBuffer.allocate(FILE_BYTES), 0);
      channel.force(true);
      long startNanos = System.nanoTime();
      for (int i = 0; i < nanos.length; i++) {
        long due = startNanos + (long) (i * 1e9 / rate);
        BenchmarkMain.sleepUntil(due);
        channel.write(
            ByteBuffer.allocate(WRITE_BYTES), (long) i * WRITE_BYTES % (FILE_BYTES - WRITE_BYTES));
        channel.force(false);
        nanos[i] = System.nanoTime() - due;
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    Arrays.sort(nanos);
    return nanos[(int) (0.999 * (nanos.length - 1))] / 1e3;
  }
}
