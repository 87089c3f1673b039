package io.castellan.server;

import java.lang.management.ManagementFactory;
import java.util.concurrent.TimeUnit;

/**
 * Runs a full collection whenever the heap has grown, so that its size follows the live data.
 *
 * <p>Java 25's serial collector enlarges the old generation up to {@code -Xmx} before it collects
 * there, and has no option against that. A server with 30 MB of live data would come to occupy its
 * whole maximum heap. The other collectors need no help.
 */
final class HeapTrimmer {
  private static final long INTERVAL_MS = 1000;

  private HeapTrimmer() {}

  /** Takes the calling thread until it is interrupted. */
  static void run() throws InterruptedException {
    Runtime runtime = Runtime.getRuntime();
    long size = runtime.totalMemory();
    while (true) {
      TimeUnit.MILLISECONDS.sleep(INTERVAL_MS);
      long now = runtime.totalMemory();
      if (now > size && isSerial()) {
        System.gc();
        now = runtime.totalMemory();
      }
      size = now;
    }
  }

  /** Loads JMX's classes, so a server whose heap does not grow never asks. */
  private static boolean isSerial() {
    return ManagementFactory.getGarbageCollectorMXBeans().stream()
        .anyMatch(collector -> collector.getName().equals("MarkSweepCompact"));
  }
}
