package io.castellan.compat.soak;

import io.castellan.compat.bench.LiveHeapMeter;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleSupplier;

/** Checks that every node gives back the disk and the heap that consumed AMQP messages took. */
final class AmqpFootprint {
  private static final double MIB = 1 << 20;

  /** A shard without traffic keeps only a segment that is too small to roll. */
  private static final int DRAINED_SHARD_MIB = 3;

  /** Old messages also keep what the cleaner tolerates, and the rest of their first segment. */
  private static final int IDLE_SHARD_MIB = 64;

  /** The history that is not worth a snapshot yet, and the rest of its first segment. */
  private static final int DEFINITIONS_MIB = 8;

  /** For the shards' caches of bodies, and for what the first faults load. */
  private static final int HEAP_SLACK_MIB = 12;

  private final SoakCluster cluster;
  private final double baseHeapMib;

  /** Takes the base, once every client has started. */
  AmqpFootprint(SoakCluster cluster) {
    this.cluster = cluster;
    baseHeapMib = largestHeapMib();
  }

  /** Call it when only the idle queues have messages. */
  void checkIdle() throws InterruptedException {
    await("Largest AMQP shard with idle queues", this::largestShardMib, IDLE_SHARD_MIB);
  }

  void checkDrained() throws InterruptedException {
    await("Largest AMQP shard after draining", this::largestShardMib, DRAINED_SHARD_MIB);
    await(
        "The log of the definitions", () -> largestLogMib("__amqp_definitions.*"), DEFINITIONS_MIB);
    await(
        "Live heap above its base after draining",
        () -> largestHeapMib() - baseHeapMib,
        HEAP_SLACK_MIB);
  }

  private double largestShardMib() {
    return largestLogMib("__amqp_(?!definitions).*");
  }

  private double largestLogMib(String regex) {
    return SoakCluster.NODE_IDS.stream()
            .flatMapToLong(id -> LeakCheckedResource.logSizes(cluster.directory(id), regex))
            .max()
            .orElseThrow()
        / MIB;
  }

  private double largestHeapMib() {
    return SoakCluster.NODE_IDS.stream()
            .mapToLong(id -> LiveHeapMeter.bytes(cluster.node(id)))
            .max()
            .orElseThrow()
        / MIB;
  }

  private static void await(String what, DoubleSupplier meter, int limitMib)
      throws InterruptedException {
    long deadlineNanos = System.nanoTime() + SoakCluster.RECOVERY_TIMEOUT.toNanos();
    double mib = meter.getAsDouble();
    while (mib > limitMib && System.nanoTime() < deadlineNanos) {
      TimeUnit.SECONDS.sleep(5);
      mib = meter.getAsDouble();
    }
    String result = String.format(Locale.ROOT, "%s: %.1f MiB (limit %d)", what, mib, limitMib);
    if (mib > limitMib) {
      throw new AssertionError(result);
    }
    System.out.println(result);
  }
}
