package io.castellan.server.heap;

import java.lang.management.ManagementFactory;
import java.lang.ref.WeakReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Ends the loading of stored state just before the heap runs out, and names the heap to give. An
 * OutOfMemoryError would end the process without that advice. Thread-safe.
 *
 * <p>The estimates only decide when to look. The collector decides whether there is room, so data
 * that fits loads even if it exceeds the budget.
 */
public final class LoadGuard {
  /** Never ends a load. */
  public static final LoadGuard NONE = new LoadGuard(new StateBudget(Long.MAX_VALUE), () -> 0);

  /** The growth of the state between two looks at the heap. */
  private static final long STEP_BYTES = 512 << 10;

  private static final long MIN_FREE_BYTES = 8 << 20;
  private static final int FREE_DIVISOR = 16;

  /** An error, so that loaders do not take it for an unreadable record. */
  public static final class HeapTooSmall extends Error {
    private static final long serialVersionUID = 1L;

    public HeapTooSmall(String what, long stateBytes) {
      super(advice(what, stateBytes), null, false, false);
    }
  }

  private final StateBudget budget;
  private final LongSupplier storedBytes;
  private final BooleanSupplier isHeapFull;
  private final LongAdder readBytes = new LongAdder();
  private volatile long nextCheckBytes;

  /**
   * Creates a guard.
   *
   * @param storedBytes returns the size of all data to load, to extrapolate from what has been read
   */
  public LoadGuard(StateBudget budget, LongSupplier storedBytes) {
    this(budget, storedBytes, () -> lacksRoom(0));
  }

  LoadGuard(StateBudget budget, LongSupplier storedBytes, BooleanSupplier isHeapFull) {
    this.budget = budget;
    this.storedBytes = storedBytes;
    this.isHeapFull = isHeapFull;
    this.nextCheckBytes = budget.limit();
  }

  /** Notes that a record was loaded and counted, and calls {@link #check}. */
  public void onRecord(int bytes) {
    readBytes.add(bytes);
    check();
  }

  /** Resumes the checks after state was taken out of the budget, to be counted again. */
  public void restart() {
    nextCheckBytes = budget.limit();
  }

  /** Throws {@link HeapTooSmall} if the state exceeds the budget and the heap is nearly full. */
  public void check() {
    long used = budget.used();
    if (used < nextCheckBytes) {
      return;
    }
    nextCheckBytes = used + STEP_BYTES;
    if (isHeapFull.getAsBoolean()) {
      double remainingFactor =
          Math.max(1, (double) storedBytes.getAsLong() / Math.max(1, readBytes.sum()));
      throw new HeapTooSmall(budget.largest().label(), (long) (used * remainingFactor));
    }
  }

  /** Returns the message for stored state of this size that the heap cannot hold. */
  public static String advice(String what, long stateBytes) {
    return "The heap of "
        + (Runtime.getRuntime().maxMemory() >> 20)
        + " MiB is too small for the stored "
        + what
        + ". Start with -Xmx"
        + StateBudget.heapMibFor(stateBytes)
        + "m";
  }

  /** Returns true if the heap would be nearly full with this much more. May collect garbage. */
  public static boolean lacksRoom(long bytes) {
    // A concurrent collection leaves garbage in old regions, so it would prove nothing.
    if (hasFreeHeap(bytes)
        || ManagementFactory.getRuntimeMXBean()
            .getInputArguments()
            .contains("-XX:+ExplicitGCInvokesConcurrent")) {
      return false;
    }
    // The reference shows whether the JVM honors the request; garbage must not end a load.
    WeakReference<Object> garbage = new WeakReference<>(new Object());
    System.gc();
    return garbage.get() == null && !hasFreeHeap(bytes);
  }

  private static boolean hasFreeHeap(long bytes) {
    Runtime runtime = Runtime.getRuntime();
    long free = runtime.maxMemory() - runtime.totalMemory() + runtime.freeMemory();
    return free - bytes > Math.max(MIN_FREE_BYTES, runtime.maxMemory() / FREE_DIVISOR);
  }
}
