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
 * Enlarges the young generation of the JVM's serial garbage collector once the server is busy.
 * Owned by the main thread, which is idle after startup.
 *
 * <p>The serial collector sizes the heap by the amount of live data, regardless of how often
 * collections occur. A broker has little live data, so eden stays small and even a modest load
 * causes frequent stop-the-world pauses. Starting with a large eden instead would waste memory on
 * idle servers.
 *
 * <p>The JVM resizes the young generation only after a full collection, to half the size of the old
 * generation. The old generation's size depends on {@code MinHeapFreeRatio}. This class therefore
 * raises that flag, triggers one full collection and restores the flag. The added old generation
 * space takes no physical memory until it is used.
 */
final class YoungGenerationSizer {
  /**
   * The interval at which {@link #adjust} checks whether the young generation needs to be enlarged.
   */
  static final int INTERVAL_SECONDS = 10;

  private static final Logger log = LoggerFactory.getLogger(YoungGenerationSizer.class);

  /**
   * The young generation is enlarged if at least this many young garbage collections occur within
   * {@link #INTERVAL_SECONDS}.
   */
  private static final int BUSY_COLLECTIONS = 5;

  /**
   * The target size of the JVM's old generation when the heap is enlarged. The JVM sizes the young
   * generation in proportion to the old one, so this target gives an eden of about 38 MB.
   */
  private static final long TARGET_OLD_GEN_BYTES = 96 << 20;

  /**
   * Castellan stops trying to enlarge the young generation after this many consecutive failures. An
   * attempt can fail if the amount of live data is overestimated because of garbage in the old
   * generation. It can also fail if the JVM skips the requested full collection because native code
   * has pinned an array.
   */
  private static final int MAX_ATTEMPTS = 3;

  private static final String OLD_GEN_POOL = "Tenured Gen";
  private static final String MIN_FREE = "MinHeapFreeRatio";
  private static final String MAX_FREE = "MaxHeapFreeRatio";

  /**
   * The JVM flags that control heap sizing. If the operator has set any of them, Castellan does not
   * resize the young generation.
   */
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

  /**
   * Returns a young generation sizer for this JVM, or null if the JVM does not use the serial
   * garbage collector.
   */
  static @Nullable YoungGenerationSizer ofSerialCollector() {
    return ManagementFactory.getGarbageCollectorMXBeans().stream()
        .filter(collector -> collector.getName().equals("Copy"))
        .map(YoungGenerationSizer::new)
        .findAny()
        .orElse(null);
  }

  /**
   * Enlarges the young generation if it is small and has been garbage-collected too often since the
   * last call. This may be needed repeatedly, because the JVM's own full collections gradually
   * shrink the young generation again.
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
    // Raise MaxHeapFreeRatio first, because the JVM rejects a MinHeapFreeRatio that exceeds it.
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
