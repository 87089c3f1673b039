package io.castellan.server;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.VMOption;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryUsage;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Enlarges the serial collector's young generation once the server is busy. Owned by the main
 * thread, which has nothing else to do by then.
 *
 * <p>That collector sizes the heap by what stays alive, and takes no notice of how often it runs. A
 * broker keeps little alive, so its eden stays at 7 MB: 2,000 records a second fill that every 0.7
 * s, and each collection stops all threads for 0.8 ms, however little it finds. A large eden from
 * the start would be resident in every idle server too.
 *
 * <p>The young generation is resized only after a full collection, to half of the old one, which is
 * resized by {@code MinHeapFreeRatio}. So that flag is raised for the time of one such collection.
 * What the old generation gains by it is not resident until it is used.
 */
final class YoungGeneration {
  /** How long to wait between two calls of {@link #adjust}. */
  static final int INTERVAL_SECONDS = 10;

  private static final Logger log = LoggerFactory.getLogger(YoungGeneration.class);

  /** So many collections in an interval are too many. */
  private static final int BUSY_COLLECTIONS = 5;

  /** Makes an eden of 38 MB. */
  private static final long OLD_BYTES = 96 << 20;

  /**
   * One may fall short: garbage in the old generation counts as alive, and the JVM drops a
   * collection that is asked for while native code holds an array.
   */
  private static final int ATTEMPTS = 3;

  private static final String OLD = "Tenured Gen";
  private static final String MIN_FREE = "MinHeapFreeRatio";
  private static final String MAX_FREE = "MaxHeapFreeRatio";

  /** Whoever sets one of these has sized the heap himself. */
  private static final List<String> SIZES =
      List.of("NewSize", "MaxNewSize", "NewRatio", MIN_FREE, MAX_FREE);

  private static final Set<VMOption.Origin> NOT_BY_OPTIONS =
      Set.of(VMOption.Origin.DEFAULT, VMOption.Origin.ERGONOMIC, VMOption.Origin.MANAGEMENT);

  private final GarbageCollectorMXBean collector;
  private long collections;
  private int failures;

  private YoungGeneration(GarbageCollectorMXBean collector) {
    this.collector = collector;
    this.collections = collector.getCollectionCount();
  }

  /** That of this process; null under any other collector. */
  static @Nullable YoungGeneration ofSerialCollector() {
    return ManagementFactory.getGarbageCollectorMXBeans().stream()
        .filter(collector -> collector.getName().equals("Copy"))
        .map(YoungGeneration::new)
        .findAny()
        .orElse(null);
  }

  /**
   * Enlarges it if it is small and has been collected too often since the call before. That may be
   * needed again: the JVM's own full collections take the room back step by step.
   *
   * @return false if it cannot be done, and no more calls are needed
   */
  boolean adjust() {
    long before = collections;
    collections = collector.getCollectionCount();
    // A heap that has grown by itself has eden enough, and a full collection of it takes long.
    if (collections - before < BUSY_COLLECTIONS || isLarge()) {
      return true;
    }
    HotSpotDiagnosticMXBean flags =
        ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
    if (SIZES.stream()
        .anyMatch(flag -> !NOT_BY_OPTIONS.contains(flags.getVMOption(flag).getOrigin()))) {
      return false;
    }
    enlarge(flags);
    failures = isLarge() ? 0 : failures + 1;
    return failures < ATTEMPTS;
  }

  private static boolean isLarge() {
    return usage(OLD).getCommitted() >= OLD_BYTES * 2 / 3;
  }

  private static void enlarge(HotSpotDiagnosticMXBean flags) {
    long aliveAtMost = usage(OLD).getUsed() + usage("Survivor Space").getUsed();
    long freePercent = 100 - Math.max(1, 100 * aliveAtMost / OLD_BYTES);
    String usualMin = flags.getVMOption(MIN_FREE).getValue();
    String usualMax = flags.getVMOption(MAX_FREE).getValue();
    flags.setVMOption(MAX_FREE, "100"); // the JVM refuses a minimum above the maximum
    flags.setVMOption(MIN_FREE, Long.toString(freePercent));
    long edenBefore = edenBytes();
    long begunNanos = System.nanoTime();
    System.gc();
    long pauseMs = (System.nanoTime() - begunNanos) / 1_000_000;
    flags.setVMOption(MIN_FREE, usualMin);
    flags.setVMOption(MAX_FREE, usualMax);
    if (edenBytes() > edenBefore) {
      log.info("heap sized for load edenMiB={} pauseMs={}", edenBytes() >> 20, pauseMs);
    }
  }

  /** How much is allocated between two collections. */
  static long edenBytes() {
    return usage("Eden Space").getCommitted();
  }

  private static MemoryUsage usage(String pool) {
    return ManagementFactory.getMemoryPoolMXBeans().stream()
        .filter(one -> one.getName().equals(pool))
        .findAny()
        .orElseThrow()
        .getUsage();
  }
}
