package io.castellan.compat.bench;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.util.HashMap;
import java.util.Map;

/**
 * The CPU time of each thread of a broker's JVM, by thread id. Linux reports it in nanoseconds,
 * whereas a process's CPU time has a resolution of 10 ms. Empty on other systems.
 *
 * @param jitNanos the JIT compiler's threads
 * @param otherNanos all other threads
 */
record ThreadCpuSnapshot(Map<String, Long> jitNanos, Map<String, Long> otherNanos) {

  static ThreadCpuSnapshot of(BenchmarkTarget server) {
    ThreadCpuSnapshot snapshot = new ThreadCpuSnapshot(new HashMap<>(), new HashMap<>());
    File[] threads = new File("/proc/" + server.servers().kafka().pid() + "/task").listFiles();
    for (File thread : threads == null ? new File[0] : threads) {
      try {
        boolean isJit = Files.readString(thread.toPath().resolve("comm")).contains(" CompilerThre");
        String schedstat = Files.readString(thread.toPath().resolve("schedstat"));
        (isJit ? snapshot.jitNanos : snapshot.otherNanos)
            .put(thread.getName(), Long.parseLong(schedstat.split(" ", 2)[0]));
      } catch (IOException exited) {
        // The thread has exited since the directory was listed.
      }
    }
    return snapshot;
  }

  double jitSecondsSince(ThreadCpuSnapshot earlier) {
    return secondsBetween(earlier.jitNanos, jitNanos);
  }

  double otherSecondsSince(ThreadCpuSnapshot earlier) {
    return secondsBetween(earlier.otherNanos, otherNanos);
  }

  private static double secondsBetween(Map<String, Long> before, Map<String, Long> after) {
    return after.entrySet().stream()
            .mapToLong(thread -> thread.getValue() - before.getOrDefault(thread.getKey(), 0L))
            .sum()
        / 1e9;
  }
}
