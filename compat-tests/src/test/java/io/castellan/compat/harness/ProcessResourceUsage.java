package io.castellan.compat.harness;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/**
 * The CPU and memory usage of a process.
 *
 * @param cpu the user and system time since the process started
 * @param residentBytes the current resident set size, or 0 on systems without {@code /proc}
 */
public record ProcessResourceUsage(Duration cpu, long residentBytes) {

  /**
   * Returns the proportional set size (PSS) of a process, or 0 if it is unavailable. Shared pages
   * are divided among the processes that use them, so the values can be summed.
   */
  static long proportionalBytes(ProcessHandle process) {
    try {
      return bytes(Path.of("/proc", Long.toString(process.pid()), "smaps_rollup"), "Pss:");
    } catch (IOException unknown) {
      return 0;
    }
  }

  /** Reads the current usage from {@code /proc}, falling back to the JDK's process information. */
  static ProcessResourceUsage of(ProcessHandle process) {
    Path proc = Path.of("/proc", Long.toString(process.pid()));
    try {
      return new ProcessResourceUsage(
          cpu(Files.readString(proc.resolve("stat"))), bytes(proc.resolve("status"), "VmRSS:"));
    } catch (IOException noProc) {
      return new ProcessResourceUsage(process.info().totalCpuDuration().orElse(Duration.ZERO), 0);
    }
  }

  /**
   * Parses utime and stime, fields 14 and 15 in proc(5). The process name in field 2 may contain
   * spaces and parentheses.
   */
  private static Duration cpu(String stat) {
    String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
    long ticks = Long.parseLong(fields[11]) + Long.parseLong(fields[12]);
    // These fields are in USER_HZ ticks, which Linux reports to programs as 100 per second.
    return Duration.ofMillis(ticks * 10);
  }

  private static long bytes(Path file, String name) throws IOException {
    for (String line : Files.readAllLines(file)) {
      if (line.startsWith(name)) {
        return Long.parseLong(line.replaceAll("\\D", "")) * 1024;
      }
    }
    return 0;
  }
}
