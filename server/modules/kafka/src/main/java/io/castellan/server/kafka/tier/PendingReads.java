package io.castellan.server.kafka.tier;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.server.kafka.log.FetchIsolation;
import io.castellan.server.kafka.log.LogReadResult;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.log.RemoteLog;
import io.castellan.server.kafka.tier.metadata.RemotePartition;
import io.castellan.server.objectstore.DamageException;
import io.castellan.server.objectstore.MissingObjectException;
import java.io.EOFException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A partition's remote reads that are running or have just finished. Thread-safe.
 *
 * <p>A fetch does not own its read. It may time out, or respond early with the records of other
 * partitions, and the consumer's next fetch then finds the result here.
 */
final class PendingReads {
  /** A result is kept for this long, since it pins a file of the cache. */
  private static final long KEEP_MS = 5_000;

  /** A failure is reported no sooner, because clients retry at once. */
  private static final long MIN_FAILURE_MS = 250;

  private static final int MAX_READS = 64;
  private static final int MIN_BYTES = 32 * 1024;

  private record Key(long offset, FetchIsolation isolation) {}

  private static final class Read {
    final CompletableFuture<Void> done = new CompletableFuture<>();
    RemoteReader.@Nullable Batches batches;
    ErrorCode error = ErrorCode.NONE;
    boolean taken;
  }

  private final TierContext context;
  private final RemotePartition partition;
  private final Map<Key, Read> reads = new LinkedHashMap<>();

  PendingReads(TierContext context, RemotePartition partition) {
    this.context = context;
    this.partition = partition;
  }

  /** See {@link RemoteLog#read}. */
  synchronized @Nullable LogReadResult read(
      LogView view, long offset, int maxBytes, FetchIsolation isolation, boolean minOneBatch) {
    Key key = new Key(offset, isolation);
    Read read = reads.get(key);
    if (read == null) {
      read = start(key, view, Math.max(maxBytes, MIN_BYTES));
    }
    if (!read.done.isDone()) {
      int waitMs = context.fetchWaitMs;
      return new LogReadResult(
          ErrorCode.NONE,
          null,
          new LogReadResult.Pending(
              read.done.copy().completeOnTimeout(null, waitMs, TimeUnit.MILLISECONDS), waitMs));
    }
    if (!read.taken) {
      // The fetch may yet discard the result to wait for its other partitions, but not for longer.
      Read taken = read;
      after(context.fetchWaitMs, () -> remove(key, taken));
      read.taken = true;
    }
    RemoteReader.Batches batches = read.batches;
    if (read.error != ErrorCode.NONE) {
      remove(key, read);
      return new LogReadResult(read.error, null);
    }
    if (batches == null) {
      return null;
    }
    int size = Math.min(maxBytes, batches.slice().sizeInBytes());
    if (size < batches.firstBatchBytes() && !minOneBatch) {
      return LogReadResult.EMPTY;
    }
    return new LogReadResult(
        ErrorCode.NONE,
        batches.slice().retainedSubSlice(0, Math.max(size, batches.firstBatchBytes())));
  }

  /** Returns a read that never completes if the quota or the pool admits none now. */
  private Read start(Key key, LogView view, int maxBytes) {
    new ArrayList<>(reads.entrySet())
        .forEach(entry -> {
          Read earlier = entry.getValue();
          boolean isPassed =
              earlier.batches != null
                  && key.offset > entry.getKey().offset
                  && key.offset <= earlier.batches.nextOffset();
          if (earlier.taken && (isPassed || reads.size() >= MAX_READS)) {
            remove(entry.getKey(), earlier);
          }
        });
    Read read = new Read();
    if (reads.size() < MAX_READS
        && !context.fetchQuota.isExceeded()
        && context.readers.tryExecute(() -> run(key, read, view, maxBytes))) {
      reads.put(key, read);
    }
    return read;
  }

  private void run(Key key, Read read, LogView view, int maxBytes) {
    long startNanos = System.nanoTime();
    String topic = partition.topic();
    context.metrics.add(topic, RemoteMetrics.Meter.FETCH_REQUESTS, 1);
    try {
      RemoteReader.Batches batches = download(key, view, maxBytes);
      int bytes = batches == null ? 0 : batches.slice().sizeInBytes();
      context.fetchQuota.record(bytes);
      context.metrics.add(topic, RemoteMetrics.Meter.FETCH_BYTES, bytes);
      context.metrics.onRead(System.nanoTime() - startNanos);
      context.problems.onSuccess(TierFailures.Action.READ, partition);
      finish(key, read, batches, ErrorCode.NONE);
    } catch (IOException | RuntimeException | OutOfMemoryError e) {
      context.metrics.add(topic, RemoteMetrics.Meter.FETCH_ERRORS, 1);
      context.onFailure(TierFailures.Action.READ, partition, e);
      after(
          MIN_FAILURE_MS - TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos),
          () -> finish(key, read, null, RemoteLog.errorOf(e)));
    }
  }

  private RemoteReader.@Nullable Batches download(Key key, LogView view, int maxBytes)
      throws IOException {
    RemoteReader reader = new RemoteReader(context, partition, view);
    try {
      return reader.read(key.offset, maxBytes, key.isolation);
    } catch (DamageException | EOFException e) {
      // It may be only the transfer or the cached copy, which has been discarded.
      return reader.read(key.offset, maxBytes, key.isolation);
    } catch (MissingObjectException e) {
      // An object is lost only if this is the right store, and the leader has not just deleted it.
      if (!context.storeCheck.passes()) {
        throw new IOException(e.getMessage(), e);
      }
      context.await(context.metadata.catchUp(partition));
      return reader.read(key.offset, maxBytes, key.isolation);
    }
  }

  private void finish(Key key, Read read, RemoteReader.@Nullable Batches batches, ErrorCode error) {
    synchronized (this) {
      read.batches = batches;
      read.error = error;
    }
    read.done.complete(null);
    after(KEEP_MS, () -> remove(key, read));
  }

  private static void after(long delayMs, Runnable task) {
    CompletableFuture.delayedExecutor(delayMs, TimeUnit.MILLISECONDS, Runnable::run).execute(task);
  }

  private synchronized void remove(Key key, Read read) {
    RemoteReader.Batches batches = read.batches;
    if (reads.remove(key, read) && batches != null) {
      read.batches = null;
      batches.slice().release();
    }
  }
}
