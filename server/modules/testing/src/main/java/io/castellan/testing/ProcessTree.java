package io.castellan.testing;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.IntStream;

/** This JVM and the processes below it. */
final class ProcessTree {
  private static final int MS_PER_TICK = 10;

  private ProcessTree() {}

  /**
   * Returns their CPU time, with that of the children that they have waited for. A daemon that has
   * left its parent is not counted.
   */
  static long cpuMs() {
    ProcessHandle self = ProcessHandle.current();
    return cpuMs(self) + self.descendants().mapToLong(ProcessTree::cpuMs).sum();
  }

  private static long cpuMs(ProcessHandle process) {
    try {
      String stat = Files.readString(Path.of("/proc", Long.toString(process.pid()), "stat"));
      // utime, stime, cutime and cstime are fields 14 to 17 in proc(5). Field 2 may have spaces.
      String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
      return MS_PER_TICK * IntStream.range(11, 15).mapToLong(i -> Long.parseLong(fields[i])).sum();
    } catch (IOException endedOrNotLinux) {
      return process.info().totalCpuDuration().orElse(Duration.ZERO).toMillis();
    }
  }
}
