package io.castellan.server.kafka.partition;

import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Wakes a delayed fetch, which found fewer than its minimum bytes, when its partitions have enough
 * new data. Thread-safe.
 *
 * <p>The trigger is registered on the lane of each partition. After an append, that lane sums the
 * new bytes of all the fetch's partitions and wakes the fetch if the minimum is reached. The fetch
 * is woken only once, by data or by its timeout. The byte count is an estimate, so the woken fetch
 * reads again and may wait again.
 *
 * <p>An append between the event loop's read and the registration must not be missed. Each
 * partition's byte counter is therefore saved <em>before</em> the read, and the lane checks it for
 * growth when it registers the fetch.
 */
public final class DelayedFetchTrigger {

  /**
   * A partition that a delayed fetch waits on, with its counters from just before the fetch read
   * it.
   *
   * @param partition the partition to watch
   * @param readableBytes the saved value of {@link FetchablePartition#readableBytes}, or of {@link
   *     FetchablePartition#appendedBytes} for a follower
   * @param follower whether the fetch comes from a follower, which may read up to the log end
   *     offset
   * @param lastStableOffset the saved last stable offset for a read_committed consumer, otherwise
   *     -1
   * @param hadUnstableRecords whether there were records between the last stable offset and the
   *     high watermark; a single transaction marker can make all of those readable
   */
  public record Watch(
      FetchablePartition partition,
      long readableBytes,
      boolean follower,
      long lastStableOffset,
      boolean hadUnstableRecords) {

    long newBytes() {
      long currentBytes = follower ? partition.appendedBytes() : partition.readableBytes();
      long grownBytes = currentBytes - readableBytes;
      if (lastStableOffset < 0) {
        return grownBytes;
      }
      if (partition.lastStableOffset() == lastStableOffset) {
        return 0;
      }
      // The last stable offset has advanced. Records that an open transaction was holding back may
      // now be readable, but they do not count as new bytes. If there were such records, assume
      // that the fetch now has enough data.
      return hadUnstableRecords ? Integer.MAX_VALUE : grownBytes;
    }
  }

  /** The wake-up callback; null once the fetch is done. */
  private final AtomicReference<@Nullable Runnable> onReady;

  private final BooleanSupplier isWanted;
  private final long missingBytes;
  private volatile List<Watch> watches;

  /**
   * Creates a trigger.
   *
   * @param missingBytes the number of further bytes needed, at least 1
   * @param watches one entry per partition
   * @param onReady run once, on the thread that wakes the fetch; it must only hand off to the
   *     fetch's event loop
   */
  public DelayedFetchTrigger(long missingBytes, List<Watch> watches, Runnable onReady) {
    this(missingBytes, watches, onReady, () -> true);
  }

  /** Creates a trigger that also counts as cancelled once {@code isWanted} returns false. */
  public DelayedFetchTrigger(
      long missingBytes, List<Watch> watches, Runnable onReady, BooleanSupplier isWanted) {
    this.isWanted = isWanted;
    this.missingBytes = missingBytes;
    this.watches = List.copyOf(watches);
    this.onReady = new AtomicReference<>(onReady);
  }

  /** Registers the fetch with its partitions, using one task per lane. */
  public void start() {
    PartitionTasks.run(watches, Watch::partition, this::register);
  }

  private void register(List<Watch> laneWatches) {
    for (Watch watch : laneWatches) {
      if (!isDone()) {
        watch.partition().addDelayedFetch(this, watch);
      }
    }
    // Check for new records now, because some may have been appended after the fetch read the log
    // but before it was registered.
    wakeIfSatisfied();
  }

  /** Returns true if the fetch was woken, timed out or cancelled. */
  public boolean isDone() {
    return onReady.get() == null || !isWanted.getAsBoolean();
  }

  /** Wakes the delayed fetch, unless it has already been woken, timed out or cancelled. */
  public void wake() {
    Runnable ready = onReady.getAndSet(null);
    if (ready != null) {
      watches =
          // A completed fetch may stay in the partitions' queues of delayed fetches, so clear its
          // list of watched partitions to free memory.
          List.of();
      ready.run();
    }
  }

  /** Cancels the fetch without waking it, because its connection has closed. */
  public void cancel() {
    onReady.set(null);
    watches = List.of();
  }

  /**
   * Wakes the fetch if its partitions now have enough new bytes to satisfy {@code fetch.min.bytes}.
   * The partition that changed is checked first, because most fetches need only one byte and the
   * other partitions can then be skipped.
   */
  void onProgress(Watch watch) {
    long progress = watch.newBytes();
    if (progress >= missingBytes) {
      wake();
    } else if (progress > 0) {
      wakeIfSatisfied();
    }
  }

  /** Wakes the fetch if its partitions together have enough new bytes. */
  public void wakeIfSatisfied() {
    long progress = 0;
    for (Watch watch : watches) {
      progress += watch.newBytes();
      if (progress >= missingBytes) {
        wake();
        return;
      }
    }
  }
}
