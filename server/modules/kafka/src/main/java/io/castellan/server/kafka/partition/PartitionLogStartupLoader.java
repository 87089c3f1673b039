package io.castellan.server.kafka.partition;

import io.castellan.server.config.TopicConfig;
import io.castellan.server.heap.LoadGuard;
import io.castellan.server.heap.StateBudget;
import io.castellan.server.heap.StateKind;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.kafka.log.dir.LogDirectory;
import io.castellan.server.kafka.log.dir.ReplicaFlag;
import io.castellan.server.kafka.log.producer.ProducerBudget;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.LaneGroup;
import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads the logs of all directories in parallel at startup and logs its progress.
 *
 * <p>A corrupt log is reported and left closed, and only its partition is offline. A failed disk
 * takes its directory offline. On a full disk, logs that need space to open are retried later and
 * the others are served.
 */
final class PartitionLogStartupLoader {
  private static final Logger log = LoggerFactory.getLogger(PartitionLogStartupLoader.class);
  private static final long PROGRESS_SECONDS = 5;

  /** A loaded log with its directory and owning lane. */
  record LoadedLog(LogDirectory directory, StorageLane owner, PartitionLog partitionLog) {}

  /** Maps each partition to its storage lane. */
  interface LaneAssigner {
    StorageLane of(TopicPartition partition);
  }

  private final LogDirectories directories;
  private final LaneAssigner laneAssigner;
  private final Function<String, TopicConfig> config;
  private final Clock clock;
  private final ConcurrentLinkedQueue<LoadedLog> loaded = new ConcurrentLinkedQueue<>();
  private final Map<TopicPartition, StorageException> corruptLogs = new ConcurrentHashMap<>();
  private final AtomicInteger done = new AtomicInteger();
  private final LoadGuard guard = new LoadGuard(StateBudget.PROCESS, () -> 0);
  private volatile @Nullable Error failure;

  /**
   * Creates a loader that opens the partition logs at startup.
   *
   * @param config returns the log config to use until a topic's config is known
   */
  PartitionLogStartupLoader(
      LogDirectories directories,
      LaneAssigner laneAssigner,
      Function<String, TopicConfig> config,
      Clock clock) {
    this.directories = directories;
    this.laneAssigner = laneAssigner;
    this.config = config;
    this.clock = clock;
  }

  /**
   * Loads all logs and blocks until done.
   *
   * @param threadsPerDirectory {@code num.recovery.threads.per.data.dir}
   * @param refusal returns why a topic's logs must be left as they are, or null
   */
  void run(int threadsPerDirectory, Function<String, @Nullable String> refusal) {
    long startedMs = clock.monotonicMs();
    directories.markInUse();
    List<LaneGroup> groups = new ArrayList<>();
    int total = 0;
    Semaphore finished = new Semaphore(0);
    for (LogDirectory directory : directories.online()) {
      List<TopicPartition> partitions =
          withoutRefused(directory, refusal).stream()
              .filter(partition -> directories.directoryOf(partition) == directory)
              .toList();
      total += partitions.size();
      if (!partitions.isEmpty()) {
        log.info(
            "Loading logs directory={} partitionCount={} cleanShutdown={}",
            directory.path(),
            partitions.size(),
            directory.hadCleanShutdown());
      }
      ConcurrentLinkedQueue<TopicPartition> remaining = new ConcurrentLinkedQueue<>(partitions);
      LaneGroup threads =
          new LaneGroup(
              "recovery-" + groups.size(),
              Math.min(threadsPerDirectory, partitions.size()),
              1,
              clock,
              (lane, error) -> {});
      groups.add(threads);
      directories.recovery().remainingLogs(directory.path()).set(partitions.size());
      for (Lane lane : threads.all()) {
        RecoveryProgress.Loader progress =
            directories.recovery().addLoader(directory.path(), threads.all().indexOf(lane));
        lane.execute(() -> {
          try {
            loadLogs(directory, remaining, progress);
          } catch (Error e) {
            failure = e;
          } finally {
            finished.release();
          }
        });
      }
    }
    groups.forEach(LaneGroup::start);
    await(finished, groups.stream().mapToInt(group -> group.all().size()).sum(), total, startedMs);
    groups.forEach(LaneGroup::close);
    directories.recovery().onFinished();
    Error error = failure;
    if (error != null) {
      throw error instanceof LoadGuard.HeapTooSmall ? heapTooSmall() : error;
    }
    if (total > 0) {
      log.info(
          "Loaded partition logs count={} corrupt={} ms={}",
          loaded.size(),
          corruptLogs.size(),
          clock.monotonicMs() - startedMs);
    }
  }

  /** Names a heap for the producers of all logs, those that were not reached included. */
  private LoadGuard.HeapTooSmall heapTooSmall() {
    long bytes = StateBudget.PROCESS.used() - StateBudget.PROCESS.used(StateKind.PRODUCER_IDS);
    for (LogDirectory directory : directories.online()) {
      for (TopicPartition partition : directory.partitions()) {
        bytes += ProducerBudget.storedBytes(directory.directoryOf(partition));
      }
    }
    // After a crash the snapshots may lack most producers, but these have filled the heap.
    return new LoadGuard.HeapTooSmall(
        "partitions and producer ids", Math.max(bytes, Runtime.getRuntime().maxMemory()));
  }

  /** Returns the partitions to open. The others keep their files and checkpoint entries. */
  private static List<TopicPartition> withoutRefused(
      LogDirectory directory, Function<String, @Nullable String> refusal) {
    List<TopicPartition> accepted = new ArrayList<>();
    Map<String, String> refused = new TreeMap<>();
    for (TopicPartition partition : directory.partitions()) {
      String reason = refusal.apply(partition.topic());
      if (reason == null) {
        accepted.add(partition);
      } else {
        directory.checkpoints().markUnopened(partition);
        refused.put(partition.topic(), reason);
      }
    }
    refused.forEach((topic, reason) ->
        log.error(
            "Refusing to open a topic's logs; they are left unchanged and its replicas on this"
                + " broker are offline topic={} directory={} reason={}",
            topic,
            directory.path(),
            reason));
    return accepted;
  }

  private void await(Semaphore finished, int threads, int total, long startedMs) {
    try {
      while (!finished.tryAcquire(threads, PROGRESS_SECONDS, TimeUnit.SECONDS)) {
        log.info(
            "Still loading logs {}", progress(done.get(), total, clock.monotonicMs() - startedMs));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("Interrupted while loading logs", e);
    }
  }

  /**
   * Formats a progress message for the loading of partition logs at startup: how many are loaded,
   * the rate and the estimated remaining time.
   */
  static String progress(int done, int total, long elapsedMs) {
    String text = "done=" + done + " total=" + total;
    if (done == 0 || elapsedMs <= 0) {
      return text;
    }
    long remainingSeconds = (total - done) * elapsedMs / done / 1000;
    return text + " perSecond=" + done * 1000L / elapsedMs + " secondsLeft=" + remainingSeconds;
  }

  private void loadLogs(
      LogDirectory directory,
      ConcurrentLinkedQueue<TopicPartition> remaining,
      RecoveryProgress.Loader progress) {
    TopicPartition partition;
    while ((partition = remaining.poll()) != null
        && !directories.isOffline(directory)
        && failure == null) {
      guard.check();
      StorageLane owner = laneAssigner.of(partition);
      try {
        directories.checkNoConflictingLog(partition);
        loaded.add(
            new LoadedLog(
                directory,
                owner,
                directory.openLog(
                    partition,
                    configFor(directory.directoryOf(partition), config.apply(partition.topic())),
                    owner.deletions(),
                    owner.lane()::assertOwner,
                    (id, segment, left) -> {
                      progress.onSegment(left);
                      onSegment(id, segment, left);
                    },
                    clock.wallClockMs())));
      } catch (StorageException e) {
        onFailure(directory, partition, e);
      } catch (RuntimeException unexpected) {
        // Corrupt files can cause any exception; keep loading the other logs.
        log.error("Unexpected failure while opening a log partition={}", partition, unexpected);
        onFailure(
            directory,
            partition,
            StorageException.corrupt(directory.directoryOf(partition), unexpected.toString()));
      }
      done.incrementAndGet();
      progress.onLoaded();
    }
  }

  /**
   * Logs that a segment is being recovered. The level is DEBUG, because thousands of small logs
   * would flood the output and the periodic progress line already covers a long recovery.
   */
  private static void onSegment(TopicPartition partition, Path segment, int remaining) {
    log.debug(
        "Recovering segment partition={} segment={} remainingSegments={}",
        partition,
        segment.getFileName(),
        remaining);
  }

  private static TopicConfig configFor(Path directory, TopicConfig stored) {
    return !stored.tiering().enabled() && ReplicaFlag.TIERED.isSet(directory)
        ? stored.keepingBothTiers()
        : stored;
  }

  private void onFailure(LogDirectory directory, TopicPartition partition, StorageException e) {
    if (e.isFull()) {
      log.error(
          "Cannot open a partition's log for lack of disk space or file descriptors; will retry on the next LeaderAndIsr request for it partition={} reason={}",
          partition,
          e.getMessage());
    } else if (e.getCause() instanceof IOException) {
      directories.takeOffline(directory.path(), e);
    } else {
      log.error(
          "Cannot load a corrupt log; the partition stays offline partition={} reason={}",
          partition,
          e.getMessage());
      corruptLogs.put(partition, e);
    }
  }

  /** Returns the loaded logs whose directories are still online. */
  List<LoadedLog> loadedLogs() {
    ArrayDeque<LoadedLog> all = new ArrayDeque<>(loaded);
    return all.stream().filter(entry -> !directories.isOffline(entry.directory())).toList();
  }

  /** Returns the partitions whose logs are corrupt, with the errors. */
  Map<TopicPartition, StorageException> corruptLogs() {
    return Map.copyOf(corruptLogs);
  }
}
