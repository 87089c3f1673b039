package io.castellan.compat.bench;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.util.HashMap;
import java.util.Map;

/**
 * The CPU time of each thread of a JVM, except its JIT compiler threads. Linux reports it in
 * nanoseconds, whereas a process's CPU time has a resolution of 10 ms. Empty on other systems.
 */
record ThreadCpuSnapshot(Map<String, Long> nanosByThreadId) {

  static ThreadCpuSnapshot of(long pid) {
    Map<String, Long> nanos = new HashMap<>();
    File[] threads = new File("/proc/" + pid + "/task").listFiles();
    for (File thread : threads == null ? new File[0] : threads) {
      try {
        if (!Files.readString(thread.toPath().resolve("comm")).contains(" CompilerThre")) {
          String schedstat = Files.readString(thread.toPath().resolve("schedstat"));
          nanos.put(thread.getName(), Long.parseLong(schedstat.split(" ", 2)[0]));
        }
      } catch (IOException exited) {
        // The thread has exited since the directory was listed.
      }
    }
    return new ThreadCpuSnapshot(nanos);
  }

  /** Returns the CPU time that this snapshot's threads have used since an earlier snapshot. */
  double secondsSince(ThreadCpuSnapshot earlier) {
    return nanosByThreadId.entrySet().stream()
            .mapToLong(
                thread ->
                    thread.getValue() - earlier.nanosByThreadId.getOrDefault(thread.getKey(), 0L))
            .sum()
        / 1e9;
  }
}
