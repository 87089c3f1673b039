package io.castellan.server.zk.metrics;

import java.util.concurrent.atomic.AtomicInteger;

/**
 * The last, minimum and maximum size in bytes of client responses. Thread-safe; event loops update
 * it once per flush.
 */
public final class ZkResponseSizeStats {
  private static final int NONE = -1;

  private final AtomicInteger last = new AtomicInteger(NONE);
  private final AtomicInteger min = new AtomicInteger(NONE);
  private final AtomicInteger max = new AtomicInteger(NONE);

  /**
   * Records the sizes of the last, the smallest and the largest of the responses that were flushed
   * together.
   */
  public void add(int lastBytes, int minBytes, int maxBytes) {
    // Skip the write if it changes nothing, because it would evict the cache line from other cores.
    if (last.getOpaque() != lastBytes) {
      last.setOpaque(lastBytes);
    }
    int currentMin = min.getOpaque();
    if (currentMin == NONE || minBytes < currentMin) {
      min.accumulateAndGet(
          minBytes,
          (current, candidate) -> current == NONE ? candidate : Math.min(current, candidate));
    }
    if (maxBytes > max.getOpaque()) {
      max.accumulateAndGet(maxBytes, Math::max);
    }
  }

  /** Returns the size of the last response, or -1 if there has been none. */
  public int last() {
    return last.getOpaque();
  }

  /** Returns the size of the smallest response, or -1 if there has been none. */
  public int min() {
    return min.getOpaque();
  }

  /** Returns the size of the largest response, or -1 if there has been none. */
  public int max() {
    return max.getOpaque();
  }

  public void reset() {
    last.set(NONE);
    min.set(NONE);
    max.set(NONE);
  }
}
