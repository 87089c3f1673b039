package io.castellan.server.kafka.partition;

import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.log.LogConfig;
import io.castellan.server.kafka.log.LogDirectory;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.LaneGroup;
import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads the logs of all directories in parallel at startup and logs its progress.
 *
 * <p>A corrupt log is reported and left closed, and only its partition is offline. A failed disk
 * takes its directory offline. On a full disk, logs that need space to open are retried later and
 * the others are served.
 */
final class Recovery {
  private static final Logger log = LoggerFactory.getLogger(Recovery.class);
  private static final long PROGRESS_SECONDS = 5;

  /** A loaded log with its directory and owning lane. */
  record Recovered(LogDirectory directory, StorageLane owner, PartitionLog partitionLog) {}

  /** Maps each partition to its storage lane. */
  interface Owners {
    StorageLane of(TopicPartition partition);
  }

  private final LogDirectories directories;
  private final Owners owners;
  private final LogConfig config;
  private final Clock clock;
  private final ConcurrentLinkedQueue<Recovered> recovered = new ConcurrentLinkedQueue<>();
  private final Map<TopicPartition, StorageException> refused = new ConcurrentHashMap<>();
  private final AtomicInteger done = new AtomicInteger();

  /**
   * Creates a loader.
   *
   * @param config the log config to use until the topic configs are known
   */
  Recovery(LogDirectories directories, Owners owners, LogConfig config, Clock clock) {
    this.directories = directories;
    this.owners = owners;
    this.config = config;
    this.clock = clock;
  }

  /**
   * Loads all logs and blocks until done.
   *
   * @param threadsPerDirectory {@code num.recovery.threads.per.data.dir}
   */
  void run(int threadsPerDirectory) {
    long startedMs = clock.monotonicMs();
    directories.markInUse();
    List<LaneGroup> groups = new ArrayList<>();
    int total = 0;
    CountDownLatch finished;
    List<Runnable> starts = new ArrayList<>();
    List<LogDirectory> online = directories.online();
    finished = new CountDownLatch(online.size() * threadsPerDirectory);
    for (LogDirectory directory : online) {
      List<TopicPartition> partitions =
          directory.partitions().stream()
              .filter(partition -> directories.placeOf(partition) == directory)
              .toList();
      total += partitions.size();
      if (!partitions.isEmpty()) {
        log.info(
            "Loading logs directory={} partitions={} clean={}",
            directory.path(),
            partitions.size(),
            directory.isClean());
      }
      ConcurrentLinkedQueue<TopicPartition> left = new ConcurrentLinkedQueue<>(partitions);
      LaneGroup threads =
          new LaneGroup(
              "recovery-" + groups.size(), threadsPerDirectory, 1, clock, (lane, broken) -> {});
      groups.add(threads);
      threads
          .all()
          .forEach(
              lane ->
                  starts.add(
                      () ->
                          lane.execute(
                              () -> {
                                try {
                                  drain(directory, left);
                                } finally {
                                  finished.countDown();
                                }
                              })));
    }
    starts.forEach(Runnable::run);
    groups.forEach(LaneGroup::start);
    await(finished, total, startedMs);
    groups.forEach(LaneGroup::close);
    if (total > 0) {
      log.info(
          "Loaded logs count={} corrupt={} ms={}",
          recovered.size(),
          refused.size(),
          clock.monotonicMs() - startedMs);
    }
  }

  private void await(CountDownLatch finished, int total, long startedMs) {
    try {
      while (!finished.await(PROGRESS_SECONDS, TimeUnit.SECONDS)) {
        log.info(
            "Still loading logs {}", progress(done.get(), total, clock.monotonicMs() - startedMs));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("Interrupted while loading logs", e);
    }
  }

  /** Formats the progress, rate and estimated remaining time for a log line. */
  static String progress(int done, int total, long elapsedMs) {
    String text = "done=" + done + " total=" + total;
    if (done == 0 || elapsedMs <= 0) {
      return text;
    }
    long leftSeconds = (total - done) * elapsedMs / done / 1000;
    return text + " perSecond=" + done * 1000L / elapsedMs + " secondsLeft=" + leftSeconds;
  }

  private void drain(LogDirectory directory, ConcurrentLinkedQueue<TopicPartition> left) {
    TopicPartition partition;
    while ((partition = left.poll()) != null && !directories.isOffline(directory)) {
      StorageLane owner = owners.of(partition);
      try {
        directories.checkUndisputed(partition);
        recovered.add(
            new Recovered(
                directory,
                owner,
                directory.openLog(
                    partition,
                    config,
                    owner.deletions(),
                    owner.lane()::assertOwner,
                    Recovery::onSegment,
                    clock.wallClockMs())));
      } catch (StorageException failed) {
        onFailure(directory, partition, failed);
      } catch (RuntimeException unexpected) {
        // Corrupt files can cause any exception; keep loading the other logs.
        log.error("Unexpected failure while opening a log partition={}", partition, unexpected);
        onFailure(
            directory,
            partition,
            StorageException.corrupt(directory.directoryOf(partition), unexpected.toString()));
      }
      done.incrementAndGet();
    }
  }

  /**
   * Logs at DEBUG only, because thousands of small logs would flood the output. The periodic
   * progress line covers a long recovery.
   */
  private static void onSegment(TopicPartition partition, Path segment, int left) {
    log.debug(
        "Recovering segment partition={} segment={} remainingSegments={}",
        partition,
        segment.getFileName(),
        left);
  }

  private void onFailure(
      LogDirectory directory, TopicPartition partition, StorageException failed) {
    if (failed.isFull()) {
      log.error(
          "Cannot open the log for lack of disk space or file descriptors; will retry when the"
              + " partition is assigned partition={} reason={}",
          partition,
          failed.getMessage());
    } else if (failed.getCause() instanceof IOException) {
      directories.takeOffline(directory.path(), failed);
    } else {
      log.error(
          "Cannot load a corrupt log; the partition stays offline partition={} reason={}",
          partition,
          failed.getMessage());
      refused.put(partition, failed);
    }
  }

  /** Returns the loaded logs whose directories are still online. */
  List<Recovered> recovered() {
    ArrayDeque<Recovered> all = new ArrayDeque<>(recovered);
    return all.stream().filter(one -> !directories.isOffline(one.directory())).toList();
  }

  /** Returns the partitions whose logs are corrupt, with the errors. */
  Map<TopicPartition, StorageException> refused() {
    return Map.copyOf(refused);
  }
}
