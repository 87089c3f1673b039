package io.castellan.server.amqp.broker;

import io.castellan.server.amqp.config.AmqpConfig;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.logs.LogCluster;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This node's memory and disk alarms. An alarm on any node blocks the publishers of all.
 *
 * <p>Memory is the state budget, not the JVM's heap in use, which says little between collections.
 * Deliveries and acks are stored too, so a file keeps some disk in reserve, and is deleted when the
 * disk is low: consumers can then drain queues even if another program has filled it.
 */
public final class Alarms {
  private static final Logger log = LoggerFactory.getLogger(Alarms.class);

  /** The alarm comes before the budget refuses anything, so that consumers can still connect. */
  private static final double BUDGET_SHARE = 0.9;

  /** What an empty server takes. It makes a tiny watermark raise the alarm, as operators expect. */
  private static final long BASE_BYTES = 8 << 20;

  private static final String RESERVE_FILE = "castellan-amqp.reserve";
  private static final int RESERVE_BYTES = 16 << 20;

  private final LogCluster cluster;
  private final StateBudget budget;
  private final Map<Path, FileStore> disks = new HashMap<>();
  private final Set<Path> reserved = new HashSet<>();
  private final AtomicLong blockedBytes = new AtomicLong();

  /** The disks whose reserve is in use. Publishers must not fill it, however low the limit is. */
  private final Set<Path> withoutReserve = new HashSet<>();

  private volatile long memoryLimit;
  private volatile long diskLimit;
  private volatile long diskFree = Long.MAX_VALUE;
  private volatile boolean memory;
  private volatile boolean disk;
  private volatile boolean memoryForced;
  private volatile boolean diskForced;

  Alarms(AmqpConfig config, LogCluster cluster, StateBudget budget) {
    this.cluster = cluster;
    this.budget = budget;
    diskLimit = config.diskFreeLimit();
    setMemoryWatermark(config.memoryWatermark());
    if (config.memoryLimitBytes() >= 0) {
      setMemoryLimit(config.memoryLimitBytes());
    }
  }

  /** Frees the reserve of a full disk for a start, which writes before the first {@link #check}. */
  public static void freeReserveIfFull(Path directory) throws IOException {
    Path reserve = directory.resolve(RESERVE_FILE);
    if (Files.exists(reserve) && Files.getFileStore(reserve).getUsableSpace() < RESERVE_BYTES / 2) {
      Files.delete(reserve);
    }
  }

  /** Sets the limit as a share of the heap. Like the other limits, it applies at the next check. */
  public void setMemoryWatermark(double share) {
    setMemoryLimit((long) (share * Runtime.getRuntime().maxMemory()));
  }

  public void setMemoryLimit(long bytes) {
    memoryLimit = Math.min(bytes, BASE_BYTES + (long) (budget.limit() * BUDGET_SHARE));
  }

  public void setDiskLimit(long bytes) {
    diskLimit = bytes;
  }

  /** Raises the alarm whatever the memory in use, or ends that. */
  public void forceMemory(boolean raised) {
    memoryForced = raised;
  }

  public void forceDisk(boolean raised) {
    diskForced = raised;
  }

  /** Counts the memory of blocked publishers, which only the end of the alarm can free. */
  public void countBlocked(long bytes) {
    blockedBytes.addAndGet(bytes);
  }

  public long memoryLimit() {
    return memoryLimit;
  }

  public long memoryUsed() {
    return BASE_BYTES + budget.used();
  }

  public long diskLimit() {
    return diskLimit;
  }

  public long diskFree() {
    return diskFree;
  }

  public boolean isMemoryLow() {
    return memory;
  }

  public boolean isDiskLow() {
    return disk;
  }

  /** Measures, and returns whether an alarm has changed. It blocks, and runs on one lane. */
  boolean check() {
    long free = Long.MAX_VALUE;
    for (Path directory : cluster.directories()) {
      try {
        free = Math.min(free, check(directory));
      } catch (IOException e) {
        log.debug("Cannot check a disk directory={} reason={}", directory, e.toString());
      }
    }
    diskFree = free;
    boolean lowMemory = memoryForced || memoryUsed() - blockedBytes.get() > memoryLimit;
    withoutReserve.retainAll(cluster.directories());
    boolean lowDisk = diskForced || free < diskLimit || !withoutReserve.isEmpty();
    boolean changed = lowMemory != memory || lowDisk != disk;
    memory = lowMemory;
    disk = lowDisk;
    if (changed && (memory || disk)) {
      log.warn(
          "AMQP publishers are blocked until there is more {}. Consumers can drain queues memoryUsed={} memoryLimit={} diskFree={} diskLimit={}",
          disk ? "free disk space" : "free memory",
          memoryUsed(),
          memoryLimit,
          free,
          diskLimit);
    } else if (changed) {
      log.info("The resource alarms of this node are cleared");
    }
    return changed;
  }

  private long check(Path directory) throws IOException {
    FileStore store = disks.get(directory);
    if (store == null) {
      store = Files.getFileStore(directory);
      disks.put(directory, store);
    }
    long free = store.getUsableSpace();
    Path reserve = directory.resolve(RESERVE_FILE);
    if (free < RESERVE_BYTES / 2) {
      reserved.remove(directory);
      if (Files.deleteIfExists(reserve)) {
        withoutReserve.add(directory);
      }
    } else if (free > 2L * RESERVE_BYTES) {
      withoutReserve.remove(directory);
    }
    if (free - 2L * RESERVE_BYTES > diskLimit
        && reserved.add(directory)
        && !Files.exists(reserve)) {
      try (var out = Files.newOutputStream(reserve)) {
        byte[] chunk = new byte[64 * 1024];
        new Random().nextBytes(chunk); // A file system that compresses would not store zeros.
        for (int written = 0; written < RESERVE_BYTES; written += chunk.length) {
          out.write(chunk);
        }
      }
    }
    return free;
  }
}
