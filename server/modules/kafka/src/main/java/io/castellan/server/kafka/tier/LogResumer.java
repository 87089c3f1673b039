package io.castellan.server.kafka.tier;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.log.LeaderEpochFileCache;
import io.castellan.server.kafka.log.LogPrefix;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.log.PartitionLog;
import io.castellan.server.kafka.store.UnsupportedTopics;
import io.castellan.server.kafka.tier.layout.StoredSegment;
import io.castellan.server.kafka.tier.metadata.RemotePartition;
import io.castellan.server.kafka.tier.metadata.RemoteSegment;
import io.castellan.server.kafka.tier.metadata.RemoteSegments;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a new leader continue after the remote tier if its own log ends earlier: the log was lost,
 * is a backup, or was elected uncleanly. A log that has diverged from the remote tier stays as it
 * is. The steps run one after the other, on the timer and the cleaner pool.
 */
final class LogResumer {
  private static final Logger log = LoggerFactory.getLogger(LogResumer.class);

  /** How long a log that shows no loss waits for the metadata topic. */
  private static final long METADATA_WAIT_MS = 10_000;

  private static final long POLL_MS = 50;
  private static final long RETRY_MS = 1_000;

  private final TierContext context;
  private final TieredPartition partition;
  private final RemotePartition id;
  private final int leaderEpoch;
  private final boolean rebuilds;
  private final long deadlineMs;
  private final CompletableFuture<Consumer<PartitionLog>> result = new CompletableFuture<>();

  LogResumer(TierContext context, TieredPartition partition, int leaderEpoch, boolean isLost) {
    this.context = context;
    this.partition = partition;
    this.id = partition.id();
    this.leaderEpoch = leaderEpoch;
    this.rebuilds = isLost || context.storage.rebuildsMetadata();
    this.deadlineMs = context.clock.monotonicMs() + METADATA_WAIT_MS;
  }

  /** Returns null if there is nothing to wait for, as in every ordinary change of the leader. */
  @Nullable CompletableFuture<Consumer<PartitionLog>> start(boolean wasFollower) {
    RemoteSegments segments = context.metadata.segments(id);
    if (!rebuilds && (segments == null ? wasFollower : !isBehind(segments))) {
      return null;
    }
    context.timer.execute(this::poll);
    return result;
  }

  private boolean isBehind(RemoteSegments segments) {
    return successor(new Lineage(partition.handle().view(), segments)) != null;
  }

  private void poll() {
    RemoteSegments segments = context.metadata.segments(id);
    if (partition.isClosed() || partition.handle().role().leaderEpoch() > leaderEpoch) {
      context.problems.onSuccess(TierFailures.Action.RESUME, id);
    } else if (segments != null && (rebuilds || isBehind(segments))) {
      context.cleaners.tryExecute(this::resume);
    } else if (segments != null
        || (context.metadata.isAbsent(id) && !context.storage.rebuildsMetadata())) {
      finish(unchanged -> {});
    } else if (context.clock.monotonicMs() < deadlineMs) {
      context.timer.schedule(POLL_MS, this::poll);
    } else if (rebuilds) {
      onFailure(
          new IOException("They have not been loaded from " + UnsupportedTopics.METADATA_TOPIC));
    } else {
      finish(unchanged -> {});
    }
  }

  private void finish(Consumer<PartitionLog> change) {
    context.problems.onSuccess(TierFailures.Action.RESUME, id);
    result.complete(change);
  }

  private void onFailure(Exception cause) {
    if (context.storage.checksHistory()) {
      context.onFailure(
          TierFailures.Action.RESUME,
          id,
          new IOException(
              cause.getMessage()
                  + ". The partition has no leader meanwhile. If they are lost for good, start with "
                  + StoreCheck.OVERRIDE,
              cause));
      context.timer.execute(() -> context.timer.schedule(RETRY_MS, this::poll));
    } else {
      log.warn(
          "Leading without the remote segments after the local log partition={} reason={}",
          id.topicPartition(),
          cause.getMessage());
      finish(unchanged -> {});
    }
  }

  private void resume() {
    try {
      if (rebuilds) {
        rebuildMetadata();
      }
      finish(plan(new Lineage(partition.handle().view(), context.currentSegments(id))));
    } catch (IOException | RuntimeException e) {
      onFailure(e);
    }
  }

  /**
   * Records the complete segments that the metadata lacks, since it may have been on the same disk.
   * They could also be a cloned cluster's, so a log that is intact needs the operator's word.
   */
  private void rebuildMetadata() throws IOException {
    boolean isVouched = context.storage.rebuildsMetadata();
    RemoteSegments known = context.currentSegments(id);

    Set<Uuid> settled = new HashSet<>(known.ids());
    known.in(RemoteSegment.State.COPY_STARTED).forEach(upload -> settled.remove(upload.id()));
    settled.addAll(known.deletions().abandoned());
    long start =
        Math.max(partition.handle().view().logStartOffset(), known.deletions().untilOffset());
    List<RemoteSegment> found = new ArrayList<>();
    for (StoredSegment stored :
        isVouched ? context.inventory.list(id) : context.inventory.tryList(id)) {
      RemoteSegment segment =
          settled.contains(stored.id()) ? null : context.inventory.describe(stored);
      if (segment != null
          && segment.endOffset() >= start
          && known.find(segment.lastEpoch(), segment.endOffset()) == null) {
        context.await(context.metadata.add(segment));
        found.add(segment);
      }
    }
    context.update(found, RemoteSegment.State.COPY_FINISHED);
    if (!found.isEmpty()) {
      log.warn(
          "Rebuilt the metadata of remote segments from the store partition={} segments={}",
          id.topicPartition(),
          found.size());
    }
  }

  private Consumer<PartitionLog> plan(Lineage lineage) throws IOException {
    LogView view = lineage.view();
    long deletedUntil = lineage.segments().deletions().untilOffset();
    RemoteSegment last = successor(lineage);
    if (last == null) {
      return view.logEndOffset() > 0 || deletedUntil == 0
          ? unchanged -> {}
          : restart(new LogPrefix(deletedUntil, List.of(), new byte[0]), deletedUntil);
    }
    LogPrefix prefix =
        new RemoteReader(context, id, view).prefixThrough(last.endOffset(), last.lastEpoch());
    if (!isPrefix(lineage, prefix.epochs())) {
      return unchanged -> {};
    }
    long first =
        lineage
            .segments()
            .in(RemoteSegment.State.COPY_FINISHED)
            .findFirst()
            .orElseThrow()
            .startOffset();
    return restart(
        // A controller that was restored counts the epochs again, and a log's epochs must rise.
        last.lastEpoch() > leaderEpoch
            ? new LogPrefix(prefix.endOffset(), List.of(), prefix.producerSnapshot())
            : prefix,
        Math.max(
            view.logStartOffset(),
            view.logEndOffset() == 0 ? first : Math.min(first, deletedUntil)));
  }

  private Consumer<PartitionLog> restart(LogPrefix prefix, long logStartOffset) {
    return local -> {
      log.warn(
          "The leader's log ends before its remote segments; continuing after them. Later records that had not been uploaded are lost partition={} logEndOffset={} offset={}",
          id.topicPartition(),
          local.logEndOffset(),
          prefix.endOffset());
      local.restartAfter(prefix, logStartOffset, context.clock.wallClockMs());
      var _ = partition.handle().checkpoint();
    };
  }

  /**
   * Returns the last segment of the newest epoch, if it is beyond the log in offset and not behind
   * it in epoch.
   */
  static @Nullable RemoteSegment successor(Lineage lineage) {
    long end = lineage.view().logEndOffset();
    if (lineage.segments().endOffset() < end) {
      return null;
    }
    return lineage
        .segments()
        .in(RemoteSegment.State.COPY_FINISHED)
        .max(
            Comparator.comparingInt(RemoteSegment::lastEpoch)
                .thenComparingLong(RemoteSegment::endOffset))
        .filter(last ->
            last.endOffset() >= end
                && last.lastEpoch()
                    >= LeaderEpochFileCache.epochForOffset(lineage.view().leaderEpochs(), end - 1))
        .orElse(null);
  }

  /**
   * Returns whether each local record is in the remote history with these epochs, or was deleted
   * from it.
   */
  static boolean isPrefix(Lineage lineage, List<LeaderEpochFileCache.Entry> remoteEpochs) {
    LogView view = lineage.view();
    long end = view.logEndOffset();
    int remoteEpoch = LeaderEpochFileCache.epochForOffset(remoteEpochs, end - 1);
    int localEpoch = LeaderEpochFileCache.epochForOffset(view.leaderEpochs(), end - 1);
    if (remoteEpoch >= 0 && localEpoch >= 0 && remoteEpoch != localEpoch) {
      return false;
    }
    long offset = Math.max(view.localStartOffset(), lineage.segments().deletions().untilOffset());
    // The uploader's epochs start where its log did.
    offset = Math.max(offset, remoteEpochs.isEmpty() ? 0 : remoteEpochs.get(0).startOffset());
    while (offset < end) {
      Lineage.Span span = lineage.at(offset);
      if (span == null) {
        return false;
      }
      offset = span.until();
    }
    return true;
  }
}
