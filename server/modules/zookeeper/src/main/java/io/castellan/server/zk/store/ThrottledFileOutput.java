package io.castellan.server.zk.store;

import io.castellan.server.storage.DurableFileOps;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Writes a large file without stalling the transaction log's fsyncs on the same disk. It writes
 * small chunks, fsyncs each one, and then pauses for as long as that chunk took. Not thread-safe.
 *
 * <p>A single fsync at the end would flush the whole file at once and block the log's fsyncs
 * meanwhile. With chunks, a log fsync waits for at most one chunk. The pauses also leave half of
 * the CPU to request handling.
 *
 * <p>While no caller is waiting for the file, the rate is also limited to about 20 MB per second,
 * so that the write does not use up the device's throughput.
 */
final class ThrottledFileOutput extends OutputStream {
  private static final int STEP_BYTES = 1 << 19;

  /**
   * The minimum interval between two chunk writes, measured from start to start. It limits the
   * write rate of a file for which no caller is waiting.
   */
  private static final long MIN_BACKGROUND_STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(25);

  /**
   * The maximum pause after writing a chunk of the file. Each pause lasts as long as the preceding
   * write took, up to this limit. If a write takes longer, the disk is so busy that a longer pause
   * would not help.
   */
  private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final FileChannel file;
  private final BooleanSupplier urgent;
  private int stepBytes;
  private long stepStartNanos = System.nanoTime();

  /**
   * Creates a throttled output for a file. The caller must close the file.
   *
   * @param urgent whether a caller is currently waiting for the file
   */
  ThrottledFileOutput(FileChannel file, BooleanSupplier urgent) {
    this.file = file;
    this.urgent = urgent;
  }

  @Override
  public void write(int b) throws IOException {
    write(new byte[] {(byte) b}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int offset, int length) throws IOException {
    int written = 0;
    while (written < length) {
      int part = Math.min(length - written, STEP_BYTES - stepBytes);
      ByteBuffer rest = ByteBuffer.wrap(bytes, offset + written, part);
      while (rest.hasRemaining()) {
        file.write(rest);
      }
      written += part;
      onWritten(part);
    }
  }

  /** Fsyncs the file and its metadata. */
  void fsync() throws IOException {
    DurableFileOps.fsync(file, true);
  }

  private void onWritten(int bytes) throws IOException {
    stepBytes += bytes;
    if (stepBytes < STEP_BYTES) {
      return;
    }
    DurableFileOps.fsync(file, false);
    long tookNanos = System.nanoTime() - stepStartNanos;
    long pauseNanos = Math.min(tookNanos, MAX_PAUSE_NANOS);
    pause(
        urgent.getAsBoolean()
            ? pauseNanos
            : Math.max(pauseNanos, MIN_BACKGROUND_STEP_NANOS - tookNanos));
    stepBytes = 0;
    stepStartNanos = System.nanoTime();
  }

  private static void pause(long nanos) throws IOException {
    try {
      TimeUnit.NANOSECONDS.sleep(nanos);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("Interrupted while pausing between file writes");
    }
  }
}
