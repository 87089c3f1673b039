package io.castellan.server.kafka.tier;

import static java.util.Objects.requireNonNullElse;

import io.castellan.server.config.TopicTiering;
import io.castellan.server.kafka.log.FetchIsolation;
import io.castellan.server.kafka.log.LogPrefix;
import io.castellan.server.kafka.log.LogReadResult;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.kafka.log.RemoteLog;
import io.castellan.server.kafka.log.segment.TimestampAndOffset;
import io.castellan.server.kafka.partition.PartitionHandle;
import io.castellan.server.kafka.partition.PartitionRole;
import io.castellan.server.kafka.tier.metadata.RemotePartition;
import io.castellan.server.kafka.tier.metadata.RemoteSegments;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One replica's part in tiered storage. */
final class TieredPartition implements RemoteLog {
  /** Work for a reader thread. */
  private interface Lookup<T> {
    @Nullable T run(RemoteReader reader) throws IOException;
  }

  private final TierContext context;
  private final PartitionHandle handle;
  private final RemotePartition id;
  private final BiConsumer<TieredPartition, Boolean> onClosed;
  private final PendingReads reads;

  private final SegmentCleaner cleaner;
  private final StoreSweeper sweeper;
  private final LeaderTask sweepTask;
  private final LeaderTask copyTask;
  private final LeaderTask cleanupTask;
  private volatile boolean wasLeader;
  private volatile boolean closed;

  /** Creates the state. {@code onClosed} also receives whether the topic was deleted. */
  TieredPartition(
      TierContext context,
      PartitionHandle handle,
      RemotePartition id,
      BiConsumer<TieredPartition, Boolean> onClosed) {
    this.context = context;
    this.handle = handle;
    this.id = id;
    this.onClosed = onClosed;
    this.reads = new PendingReads(context, id);

    this.cleaner = new SegmentCleaner(context, this);
    this.sweeper = new StoreSweeper(context, this);
    this.sweepTask =
        new LeaderTask(context, this, context.sweepers, TierFailures.Action.SWEEP, sweeper);
    this.copyTask =
        new LeaderTask(
            context,
            this,
            context.copiers,
            TierFailures.Action.UPLOAD,
            new SegmentCopier(context, this));
    this.cleanupTask =
        new LeaderTask(context, this, context.cleaners, TierFailures.Action.CLEAN_UP, cleaner);
  }

  RemotePartition id() {
    return id;
  }

  PartitionHandle handle() {
    return handle;
  }

  /** Returns whether this replica led when the partition last had a leader. */
  boolean wasLeader() {
    return wasLeader;
  }

  boolean leads(int leaderEpoch) {
    PartitionRole role = handle.role();
    return role.isLeader() && role.leaderEpoch() == leaderEpoch && !isClosed();
  }

  boolean isClosed() {
    return closed || context.closed;
  }

  /** Starts the leader's periodic work. */
  void poll() {
    PartitionRole role = handle.role();
    TopicTiering tiering = handle.config().tiering();
    if (role.leader() >= 0) {
      wasLeader = role.isLeader();
    }
    if (role.isLeader() && (tiering.enabled() || tiering.deleteOnDisable())) {
      copyTask.schedule();
      cleanupTask.schedule();
      sweepTask.schedule();
    } else {
      context.problems.onSuccess(TierFailures.Action.UPLOAD, id);
      context.problems.onSuccess(TierFailures.Action.CLEAN_UP, id);
      context.problems.onSuccess(TierFailures.Action.SWEEP, id);
      context.orphans.forget(id);
    }
  }

  /** Returns the log and its segments. The view is older, so what it lacks locally is listed. */
  Lineage lineage() throws IOException {
    LogView view = handle.view();
    return new Lineage(view, context.segments(id));
  }

  private @Nullable Lineage lineage(LogView view) {
    RemoteSegments segments = context.metadata.segments(id);
    return segments == null ? null : new Lineage(view, segments);
  }

  /**
   * Returns the sizes that a leader reports. Scans the segment list. While that is unknown, all
   * closed segments await upload: none can leave the disk.
   */
  RemoteUsage usage() {
    if (!handle.role().isLeader() || !handle.config().tiering().enabled()) {
      return RemoteUsage.NONE;
    }
    LogView view = handle.view();
    Lineage lineage = requireNonNullElse(lineage(view), new Lineage(view, RemoteSegments.EMPTY));
    return RemoteUsage.of(lineage, lineage.spans());
  }

  void sweepSoon() {
    sweeper.sweepSoon();
  }

  @Override
  public long firstPendingOffset(LogView view) {
    Lineage lineage = cleaner.isPurging() ? null : lineage(view);
    return lineage == null ? NO_OFFSET : lineage.firstPendingOffset();
  }

  @Override
  public long lastUploadedOffset(LogView view) {
    long last = firstPendingOffset(view) - 1;
    return last >= view.logStartOffset() ? last : NO_OFFSET;
  }

  @Override
  public @Nullable LogReadResult read(
      LogView view, long offset, int maxBytes, FetchIsolation isolation, boolean minOneBatch) {
    return reads.read(view, offset, maxBytes, isolation, minOneBatch);
  }

  @Override
  public CompletableFuture<@Nullable TimestampAndOffset> offsetForTimestamp(
      LogView view, long timestamp, int timeoutMs) {
    return search(view, timestamp, timeoutMs, reader -> reader.search(timestamp));
  }

  @Override
  public CompletableFuture<@Nullable TimestampAndOffset> offsetOfMaxTimestamp(
      LogView view, long atLeast, int timeoutMs) {
    return search(view, atLeast, timeoutMs, reader -> reader.searchMax(atLeast));
  }

  /** A search for a recent time needs no reader thread, and so works while the store hangs. */
  private CompletableFuture<@Nullable TimestampAndOffset> search(
      LogView view, long timestamp, int timeoutMs, Lookup<TimestampAndOffset> lookup) {
    Lineage lineage = lineage(view);
    long start = view.logStartOffset();
    if (!view.isRemote(start)
        || (lineage != null
            && lineage.firstMissingOffset() < 0
            && lineage
                .remoteFrom(start)
                .allMatch(span -> span.segment().maxTimestampMs() < timestamp))) {
      return CompletableFuture.completedFuture(null);
    }

    return submit(view, lookup)
        .orTimeout(timeoutMs > 0 ? timeoutMs : context.searchTimeoutMs, TimeUnit.MILLISECONDS)
        .whenComplete(
            (found, failure) -> context.metrics.onSearched(failure instanceof TimeoutException));
  }

  @Override
  public CompletableFuture<LogPrefix> prefixThrough(long offset, int leaderEpoch) {
    context.metrics.add(id.topic(), RemoteMetrics.Meter.RESTORE_REQUESTS, 1);
    return submit(handle.view(), reader -> reader.prefixThrough(offset, leaderEpoch))
        .whenComplete((prefix, failure) ->
            context.metrics.add(
                id.topic(), RemoteMetrics.Meter.RESTORE_ERRORS, failure == null ? 0 : 1));
  }

  private <T> CompletableFuture<T> submit(LogView view, Lookup<T> lookup) {
    CompletableFuture<T> result = new CompletableFuture<>();
    Runnable task =
        () -> {
          try {
            if (!result.isDone()) {
              result.complete(lookup.run(new RemoteReader(context, id, view)));
            }
          } catch (IOException | RuntimeException | OutOfMemoryError e) {
            context.onFailure(TierFailures.Action.READ, id, e);
            result.completeExceptionally(e);
          }
        };
    if (!context.readers.tryExecute(task)) {
      result.completeExceptionally(new TimeoutException("All remote readers are busy"));
    }
    return result;
  }

  @Override
  public @Nullable CompletableFuture<Consumer<PartitionLog>> prepareToLead(
      int leaderEpoch, boolean wasFollower, boolean isLost) {
    return new LogResumer(context, this, leaderEpoch, isLost).start(wasFollower);
  }

  @Override
  public boolean skipsUploaded() {
    return context.skipsUploaded;
  }

  @Override
  public void close(boolean topicDeleted) {
    if (!closed) {
      closed = true;
      onClosed.accept(this, topicDeleted);
    }
  }
}
