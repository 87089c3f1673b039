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
 * thread, which is idle after startup.
 *
 * <p>The serial collector sizes the heap by live data and ignores how often it runs. A broker has
 * little live data, so eden stays small and even a modest load causes frequent stop-the-world
 * pauses. A large eden from the start would be resident in idle servers too.
 *
 * <p>The young generation is resized only after a full collection, to half the size of the old
 * generation, which in turn is sized by {@code MinHeapFreeRatio}. That flag is therefore raised for
 * one full collection. The added old generation space is not resident until it is used.
 */
final class YoungGenerationSizer {
  /** Interval between calls of {@link #adjust}. */
  static final int INTERVAL_SECONDS = 10;

  private static final Logger log = LoggerFactory.getLogger(YoungGenerationSizer.class);

  /** Number of young collections per interval at which the server counts as busy. */
  private static final int BUSY_COLLECTIONS = 5;

  /**
   * The old generation size to aim for. The JVM derives the young generation's size from it, which
   * gives an eden of about 38 MB.
   */
  private static final long TARGET_OLD_GEN_BYTES = 96 << 20;

  /**
   * Number of consecutive failed resize attempts after which the sizer gives up. An attempt can
   * fail because garbage in the old generation counts as live, or because the JVM skips a requested
   * collection while native code holds an array.
   */
  private static final int MAX_ATTEMPTS = 3;

  private static final String OLD_GEN_POOL = "Tenured Gen";
  private static final String MIN_FREE = "MinHeapFreeRatio";
  private static final String MAX_FREE = "MaxHeapFreeRatio";

  /** If the operator sets any of these flags, the heap is not resized. */
  private static final List<String> SIZING_FLAGS =
      List.of("NewSize", "MaxNewSize", "NewRatio", MIN_FREE, MAX_FREE);

  private static final Set<VMOption.Origin> NON_USER_ORIGINS =
      Set.of(VMOption.Origin.DEFAULT, VMOption.Origin.ERGONOMIC, VMOption.Origin.MANAGEMENT);

  private final GarbageCollectorMXBean collector;
  private long collections;
  private int failures;

  private YoungGenerationSizer(GarbageCollectorMXBean collector) {
    this.collector = collector;
    this.collections = collector.getCollectionCount();
  }

  /** Returns a sizer for this JVM, or null if it does not use the serial collector. */
  static @Nullable YoungGenerationSizer ofSerialCollector() {
    return ManagementFactory.getGarbageCollectorMXBeans().stream()
        .filter(collector -> collector.getName().equals("Copy"))
        .map(YoungGenerationSizer::new)
        .findAny()
        .orElse(null);
  }

  /**
   * Enlarges the young generation if it is small and was collected too often since the last call.
   * This may be needed repeatedly, because the JVM's own full collections gradually shrink it
   * again.
   *
   * @return false if resizing is not possible and no more calls are needed
   */
  boolean adjust() {
    long before = collections;
    collections = collector.getCollectionCount();
    // Do nothing if collections are infrequent or the heap is already large. A large heap has
    // enough eden space, and the full collection that a resize needs would be slow.
    if (collections - before < BUSY_COLLECTIONS || isLarge()) {
      return true;
    }
    HotSpotDiagnosticMXBean flags =
        ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
    if (SIZING_FLAGS.stream()
        .anyMatch(flag -> !NON_USER_ORIGINS.contains(flags.getVMOption(flag).getOrigin()))) {
      return false;
    }
    enlarge(flags);
    failures = isLarge() ? 0 : failures + 1;
    return failures < MAX_ATTEMPTS;
  }

  private static boolean isLarge() {
    return usage(OLD_GEN_POOL).getCommitted() >= TARGET_OLD_GEN_BYTES * 2 / 3;
  }

  private static void enlarge(HotSpotDiagnosticMXBean flags) {
    long maxLiveBytes = usage(OLD_GEN_POOL).getUsed() + usage("Survivor Space").getUsed();
    long freePercent = 100 - Math.max(1, 100 * maxLiveBytes / TARGET_OLD_GEN_BYTES);
    String originalMin = flags.getVMOption(MIN_FREE).getValue();
    String originalMax = flags.getVMOption(MAX_FREE).getValue();
    // The JVM rejects a MinHeapFreeRatio above MaxHeapFreeRatio.
    flags.setVMOption(MAX_FREE, "100");
    flags.setVMOption(MIN_FREE, Long.toString(freePercent));
    long edenBefore = edenBytes();
    long startNanos = System.nanoTime();
    System.gc();
    long pauseMs = (System.nanoTime() - startNanos) / 1_000_000;
    flags.setVMOption(MIN_FREE, originalMin);
    flags.setVMOption(MAX_FREE, originalMax);
    if (edenBytes() > edenBefore) {
      log.info(
          "Enlarged the JVM's young generation to reduce GC frequency edenMiB={} pauseMs={}",
          edenBytes() >> 20,
          pauseMs);
    }
  }

  /** Returns the committed size of eden. */
  static long edenBytes() {
    return usage("Eden Space").getCommitted();
  }

  private static MemoryUsage usage(String pool) {
    return ManagementFactory.getMemoryPoolMXBeans().stream()
        .filter(candidate -> candidate.getName().equals(pool))
        .findAny()
        .orElseThrow()
        .getUsage();
  }
}
