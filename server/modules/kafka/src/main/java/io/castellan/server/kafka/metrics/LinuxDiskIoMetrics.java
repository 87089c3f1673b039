package io.castellan.server.kafka.metrics;

import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.MetricRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Registers metrics for the bytes that this process has read from and written to disks (KIP-551).
 */
public final class LinuxDiskIoMetrics {
  private static final Path PROC_IO = Path.of("/proc/self/io");

  private LinuxDiskIoMetrics() {}

  /** Declares the metrics, unless the operating system does not provide them. */
  public static void declare(MetricRegistry registry, MBeanNamePrefix server) {
    if (read("read_bytes:") >= 0) {
      registry.gauge(
          server.metric(
              "linux-disk-read-bytes",
              "Bytes that the process has read from disks, not from the page cache"),
          () -> read("read_bytes:"));
      registry.gauge(
          server.metric("linux-disk-write-bytes", "Bytes that the process has written to disks"),
          () -> read("write_bytes:"));
    }
  }

  /**
   * Returns the number on the line of {@code /proc/self/io} that starts with {@code prefix}, or -1
   * if it is not available.
   */
  private static long read(String prefix) {
    try {
      for (String line : Files.readAllLines(PROC_IO)) {
        if (line.startsWith(prefix)) {
          return Long.parseLong(line.substring(prefix.length()).trim());
        }
      }
      return -1;
    } catch (IOException notLinux) {
      return -1;
    }
  }
}
