package io.castellan.compat.bench;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** What a benchmark asks of Linux itself. */
final class Machine {
  /** The column of {@code /proc/stat} that tells what the host has kept back (proc_stat(5)). */
  private static final int STEAL = 8;

  private static final int MS_A_TICK = 10;

  private Machine() {}

  /** Takes files out of the system's memory: on the disk first, for only that can go. */
  static void forget(List<Path> files) {
    List<String> sync = new ArrayList<>(List.of("sync"));
    files.forEach(file -> sync.add(file.toString()));
    run(sync);
    for (Path file : files) {
      run(List.of("dd", "if=" + file, "iflag=nocache", "count=0", "status=none"));
    }
  }

  /** Gives one process the last of our processors for itself, and some others the rest. */
  static void setApart(long pid, List<Long> others) {
    BigInteger all =
        new BigInteger(line("/proc/self/status", "Cpus_allowed:")[1].replace(",", ""), 16);
    if (all.bitCount() < 2) {
      throw new IllegalStateException("processors: 1 (expected: >= 2)");
    }
    int last = all.bitLength() - 1;
    confine(pid, BigInteger.ZERO.setBit(last));
    others.forEach(other -> confine(other, all.clearBit(last)));
  }

  private static void confine(long pid, BigInteger processors) {
    run(List.of("taskset", "--all-tasks", "--pid", processors.toString(16), Long.toString(pid)));
  }

  /** For how long this machine, if it is a virtual one, has waited for its host since its start. */
  static long stolenMs() {
    return Long.parseLong(line("/proc/stat", "cpu ")[STEAL]) * MS_A_TICK;
  }

  /** How much a process has had read from disks since its start. */
  static long bytesFromDisk(long pid) {
    return Long.parseLong(line("/proc/" + pid + "/io", "read_bytes:")[1]);
  }

  private static String[] line(String file, String beginning) {
    try {
      return Files.readAllLines(Path.of(file)).stream()
          .filter(line -> line.startsWith(beginning))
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
        throw new IllegalStateException(command + ": exit code " + status);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while " + command.get(0) + " ran", e);
    }
  }
}
