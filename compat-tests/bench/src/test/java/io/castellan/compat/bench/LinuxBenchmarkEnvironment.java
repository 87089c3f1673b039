package io.castellan.compat.bench;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Linux-specific benchmark helpers: page cache eviction, CPU pinning and {@code /proc} statistics.
 */
final class LinuxBenchmarkEnvironment {
  /** The column of {@code /proc/stat} that holds CPU steal time (proc_stat(5)). */
  private static final int STEAL_COLUMN = 8;

  private static final int MS_PER_TICK = 10;

  private LinuxBenchmarkEnvironment() {}

  /** Evicts the logs of a topic below a directory from the page cache. */
  static void evictFromPageCache(Path directory, String topic) {
    evictFromPageCache(
        directory, file -> file.toString().matches(".*/" + topic + "-[0-9]+/[0-9]+\\.(log|index)"));
  }

  /** The files are flushed first, because only clean pages can be evicted. */
  static void evictFromPageCache(Path directory, Predicate<Path> chosen) {
    List<Path> files;
    try (Stream<Path> all = Files.walk(directory)) {
      files = all.filter(chosen).toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    List<String> sync = new ArrayList<>(List.of("sync"));
    files.forEach(file -> sync.add(file.toString()));
    run(sync);
    for (Path file : files) {
      run(List.of("dd", "if=" + file, "iflag=nocache", "count=0", "status=none"));
    }
  }

  /** Pins one process to the last available CPU, and the other processes to the remaining CPUs. */
  static void pinToDedicatedCpu(long pid, List<Long> otherPids) {
    BigInteger allowedCpus =
        new BigInteger(readFields("/proc/self/status", "Cpus_allowed:")[1].replace(",", ""), 16);
    if (allowedCpus.bitCount() < 2) {
      throw new IllegalStateException("CPU pinning needs at least 2 CPUs, but only 1 is available");
    }
    int last = allowedCpus.bitLength() - 1;
    setCpuAffinity(pid, BigInteger.ZERO.setBit(last));
    otherPids.forEach(otherPid -> setCpuAffinity(otherPid, allowedCpus.clearBit(last)));
  }

  private static void setCpuAffinity(long pid, BigInteger processors) {
    run(List.of("taskset", "--all-tasks", "--pid", processors.toString(16), Long.toString(pid)));
  }

  /**
   * Returns the CPU steal time since boot: the time that a virtual machine has waited for its host.
   */
  static long cpuStealMs() {
    return Long.parseLong(readFields("/proc/stat", "cpu ")[STEAL_COLUMN]) * MS_PER_TICK;
  }

  /** Returns the bytes that a process has read from disk since it started. */
  static long diskReadBytes(long pid) {
    return Long.parseLong(readFields("/proc/" + pid + "/io", "read_bytes:")[1]);
  }

  /**
   * Returns the CPU seconds that a JVM's JIT compiler threads have used. Threads that have exited
   * are not counted; on machines with many cores, the JVM stops idle compiler threads.
   */
  static double jitCpuSeconds(long pid) {
    long ticks = 0;
    try (DirectoryStream<Path> threads =
        Files.newDirectoryStream(Path.of("/proc/" + pid + "/task"))) {
      for (Path thread : threads) {
        ticks += compilerTicks(thread);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return ticks * MS_PER_TICK / 1000.0;
  }

  /** Returns utime plus stime (proc(5)) for a compiler thread, and 0 for any other thread. */
  private static long compilerTicks(Path thread) {
    try {
      String stat = Files.readString(thread.resolve("stat"));
      String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
      return stat.contains(" CompilerThre")
          ? Long.parseLong(fields[11]) + Long.parseLong(fields[12])
          : 0;
    } catch (IOException exited) {
      return 0;
    }
  }

  private static String[] readFields(String file, String prefix) {
    try {
      return Files.readAllLines(Path.of(file)).stream()
          .filter(line -> line.startsWith(prefix))
          .findFirst()
          .orElseThrow()
          .split("\\s+", -1);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void run(List<String> command) {
    try {
      int status =
          new ProcessBuilder(command)
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .redirectError(ProcessBuilder.Redirect.INHERIT)
              .start()
              .waitFor();
      if (status != 0) {
        throw new IllegalStateException(command + " failed with exit code " + status);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(
          "Interrupted while waiting for " + command.get(0) + " to exit", e);
    }
  }
}
