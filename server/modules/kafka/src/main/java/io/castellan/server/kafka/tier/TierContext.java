package io.castellan.server.kafka.tier;

import io.castellan.server.config.Settings;
import io.castellan.server.kafka.tier.layout.RemoteStorage;
import io.castellan.server.kafka.tier.layout.StoreInventory;
import io.castellan.server.kafka.tier.metadata.RemoteLogMetadata;
import io.castellan.server.kafka.tier.metadata.RemotePartition;
import io.castellan.server.kafka.tier.metadata.RemoteSegment;
import io.castellan.server.kafka.tier.metadata.RemoteSegments;
import io.castellan.server.lane.BoundedWorkerPool;
import io.castellan.server.lane.Clock;
import io.castellan.server.lane.Lane;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** What the tasks of all partitions share. Thread-safe. */
final class TierContext {
  /** The most metadata writes that one task has in flight. */
  private static final int WRITES_IN_FLIGHT = 100;

  final int brokerId;
  final RemoteStorage storage;
  final StoreInventory inventory;
  final StoreCheck storeCheck;
  final RemoteLogMetadata metadata;
  final Lane timer;
  final Clock clock;
  final long intervalMs;
  final int maxCustomBytes;
  final RemoteQuota copyQuota;
  final RemoteQuota fetchQuota;
  final TierFailures problems;
  final OrphanReport orphans = new OrphanReport();
  final RemoteMetrics metrics = new RemoteMetrics();

  /** A partition has at most one task in each of these three, which bounds their queues. */
  final BoundedWorkerPool copiers = new BoundedWorkerPool("remote-copier", 1, Integer.MAX_VALUE);

  final BoundedWorkerPool cleaners = new BoundedWorkerPool("remote-cleaner", 1, Integer.MAX_VALUE);
  final BoundedWorkerPool sweepers = new BoundedWorkerPool("remote-sweeper", 2, Integer.MAX_VALUE);
  final BoundedWorkerPool readers;

  volatile int fetchWaitMs;
  volatile long searchTimeoutMs;
  volatile boolean skipsUploaded;
  volatile boolean closed;

  TierContext(
      int brokerId,
      Settings settings,
      RemoteStorage storage,
      RemoteLogMetadata metadata,
      Lane timer) {
    this.timer = timer;
    this.clock = timer.clock();
    this.brokerId = brokerId;
    this.storage = storage;
    this.inventory = storage.inventory();
    this.storeCheck = new StoreCheck(metadata, storage, brokerId, clock.wallClockMs());
    this.metadata = metadata;

    this.intervalMs = settings.getLong("remote.log.manager.task.interval.ms");
    this.maxCustomBytes = settings.getInt("remote.log.metadata.custom.metadata.max.bytes");
    this.copyQuota = new RemoteQuota("copy", settings, clock);
    this.fetchQuota = new RemoteQuota("fetch", settings, clock);
    this.problems = new TierFailures(clock);
    this.readers =
        new BoundedWorkerPool(
            "remote-reader", 1, settings.getInt("remote.log.reader.max.pending.tasks"));
  }

  void reconfigure(Settings settings) {
    copyQuota.reconfigure(settings);
    fetchQuota.reconfigure(settings);
    copiers.resize(poolSize(settings, "copier"));
    cleaners.resize(poolSize(settings, "expiration"));
    readers.resize(settings.getInt("remote.log.reader.threads"));
    fetchWaitMs = settings.getInt("remote.fetch.max.wait.ms");
    searchTimeoutMs = settings.getLong("remote.list.offsets.request.timeout.ms");
    skipsUploaded = settings.getBoolean("follower.fetch.last.tiered.offset.enable");
    storage.setIndexCacheBytes(settings.getLong(RemoteLogManager.INDEX_CACHE_KEY));
  }

  private static int poolSize(Settings settings, String pool) {
    int size = settings.getInt("remote.log.manager." + pool + ".thread.pool.size");
    return size > 0 ? size : settings.getInt("remote.log.manager.thread.pool.size");
  }

  /** Returns a partition's segments with every change that has been committed by now. Blocks. */
  RemoteSegments currentSegments(RemotePartition partition) throws IOException {
    await(metadata.catchUp(partition));
    return segments(partition);
  }

  RemoteSegments segments(RemotePartition partition) throws IOException {
    RemoteSegments segments = metadata.segments(partition);
    if (segments == null) {
      throw new IOException("Its remote segments have not been loaded");
    }
    return segments;
  }

  /** Records the next state of several segments. Blocks. */
  void update(List<RemoteSegment> segments, RemoteSegment.State state) throws IOException {
    for (int from = 0; from < segments.size(); from += WRITES_IN_FLIGHT) {
      await(
          CompletableFuture.allOf(
              segments.subList(from, Math.min(segments.size(), from + WRITES_IN_FLIGHT)).stream()
                  .filter(segment -> segment.state() != state)
                  .map(segment -> metadata.update(segment, state))
                  .toArray(CompletableFuture[]::new)));
    }
  }

  /**
   * Deletes up to {@code limit} segments whose deletion has been recorded as started. Their
   * metadata outlives their objects, so that a crash leaves no orphan. Blocks.
   */
  void finishDeletion(List<RemoteSegment> segments, int limit) throws IOException {
    // The first failure ends the work, so an object that is locked must not always come first.
    List<RemoteSegment> shuffled = new ArrayList<>(segments);
    Collections.shuffle(shuffled);
    List<RemoteSegment> deleted = new ArrayList<>();
    try {
      for (RemoteSegment segment : shuffled.subList(0, Math.min(limit, shuffled.size()))) {
        metrics.add(segment.partition().topic(), RemoteMetrics.Meter.DELETE_REQUESTS, 1);
        inventory.delete(inventory.stem(segment));
        deleted.add(segment);
      }
    } catch (IOException e) {
      metrics.add(segments.get(0).partition().topic(), RemoteMetrics.Meter.DELETE_ERRORS, 1);
      throw e;
    } finally {
      update(deleted, RemoteSegment.State.DELETE_FINISHED);
    }
  }

  void onFailure(TierFailures.Action action, RemotePartition partition, Throwable cause) {
    if (!closed) {
      problems.onFailure(action, partition, cause);
      if (action == TierFailures.Action.UPLOAD) {
        // In an outage, retries fail before they reach the copy, and must count too.
        metrics.add(partition.topic(), RemoteMetrics.Meter.COPY_ERRORS, 1);
      }
    }
  }

  /** Waits for a future, unless the broker shuts down and may have stopped its lane. */
  <T> T await(CompletableFuture<T> future) throws IOException {
    while (!closed) {
      try {
        return future.get(100, TimeUnit.MILLISECONDS);
      } catch (ExecutionException e) {
        throw new IOException(String.valueOf(Objects.requireNonNull(e.getCause()).getMessage()), e);
      } catch (TimeoutException stillRunning) {
        // Check for a shutdown, and wait again.

      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        break;
      }
    }
    throw new IOException("The broker is shutting down");
  }
}
