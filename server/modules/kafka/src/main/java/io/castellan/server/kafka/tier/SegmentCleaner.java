package io.castellan.server.kafka.tier;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.config.TopicConfig;
import io.castellan.server.config.TopicTiering;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.store.UnsupportedTopics;
import io.castellan.server.kafka.tier.layout.StoredSegment;
import io.castellan.server.kafka.tier.metadata.RemoteSegment;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies retention to both tiers of a leader's log, and deletes from the store what the log does
 * not need: expired segments, unfinished uploads, and objects that no metadata refers to.
 */
final class SegmentCleaner implements LeaderTask.Work {
  private static final Logger log = LoggerFactory.getLogger(SegmentCleaner.class);

  private static final long MAX_SWEEP_DELAY_MS = TimeUnit.DAYS.toMillis(1);

  /** The most segments that one run deletes, so that other partitions get their turn. */
  private static final int MAX_DELETIONS = 100;

  private final TierContext context;
  private final TieredPartition partition;
  private final AtomicBoolean sweepRequested = new AtomicBoolean();
  private long sweepDelayMs;
  private long nextSweepMs;
  private volatile boolean purging;

  SegmentCleaner(TierContext context, TieredPartition partition) {
    this.context = context;
    this.partition = partition;
  }

  /** Returns true while segments are deleted because tiering was turned off. */
  boolean isPurging() {
    return purging;
  }

  /**
   * Looks for orphans soon, and again at growing intervals. A request that timed out, or that a
   * deposed leader sent, can create an object after its segment has been deleted.
   */
  void sweepSoon() {
    sweepRequested.set(true);
  }

  @Override
  public boolean run(int leaderEpoch, boolean isNewEpoch) throws IOException {
    if (isNewEpoch) {
      sweepSoon();
    }
    TopicConfig config = partition.handle().config();
    if (config.tiering().enabled() && config.delete()) {
      applyRetention(config, leaderEpoch);
    }
    boolean hasMore = deleteUnneeded(leaderEpoch);
    if (config.tiering().copies()) {
      rollIfNeeded(leaderEpoch);
    }
    if (!hasMore) {
      checkStore(leaderEpoch);
    }
    return hasMore;
  }

  private void applyRetention(TopicConfig config, int leaderEpoch) throws IOException {
    Lineage lineage = partition.lineage();
    List<Lineage.Span> spans = lineage.spans();
    long excessBytes = RemoteUsage.of(lineage, spans).totalBytes() - config.retentionBytes();
    long nowMs = context.clock.wallClockMs();
    long startOffset = -1;
    String reason = "";
    for (Lineage.Span span : spans) {
      excessBytes -= span.segment().sizeBytes();
      if (config.retentionMs() >= 0
          && nowMs - span.segment().maxTimestampMs() > config.retentionMs()) {
        reason = "retention.ms=" + config.retentionMs();
      } else if (config.retentionBytes() >= 0 && excessBytes >= 0) {
        reason = "retention.bytes=" + config.retentionBytes();
      } else {
        break;
      }
      startOffset = span.until();
    }
    advanceStart(startOffset, reason, leaderEpoch);
  }

  private void advanceStart(long offset, String reason, int leaderEpoch) throws IOException {
    LogView view = partition.handle().view();
    if (offset > view.logStartOffset() && offset <= view.highWatermark()) {
      log.info(
          "Deleting records from both tiers partition={} reason=[{}] fromOffset={} untilOffset={}",
          partition.id().topicPartition(),
          reason,
          view.logStartOffset(),
          offset);
      context.await(
          partition
              .handle()
              .runAsLeader(
                  leaderEpoch,
                  local -> local.advanceLogStartOffset(offset, context.clock.wallClockMs())));
    }
  }

  /** Returns true if more segments remain to be deleted. */
  private boolean deleteUnneeded(int leaderEpoch) throws IOException {
    // Set before the config is read, so that no replica trusts an upload that is about to go.
    purging = !partition.handle().config().tiering().enabled();
    try {
      TopicTiering tiering = partition.handle().config().tiering();
      boolean deletesAll = purging && !tiering.enabled() && tiering.deleteOnDisable();
      Lineage lineage = partition.lineage();
      List<RemoteSegment> unneeded =
          lineage.segments().all().stream()
              .filter(
                  segment ->
                      deletesAll
                          || RemoteUsage.isExpired(segment, lineage.view())
                          || isRedundantUpload(segment, lineage))
              .limit(MAX_DELETIONS)
              .toList();
      // After a crash, the log must not start at a segment that is gone.
      if (!unneeded.isEmpty()) {
        context.await(partition.handle().checkpoint());
      }
      for (RemoteSegment segment : unneeded) {
        if (!partition.leads(leaderEpoch)
            || (deletesAll && partition.handle().config().tiering().enabled())) {
          return false;
        }
        if (segment.state() == RemoteSegment.State.COPY_STARTED) {
          sweepSoon();
        }
        context.delete(segment);
      }
      return unneeded.size() == MAX_DELETIONS;
    } finally {
      purging = false;
    }
  }

  /**
   * An upload may finish at any moment, even that of a deposed leader, and replicas then delete
   * their copies. The metadata has no conditional write, so it is deleted only once others have its
   * offsets.
   */
  private static boolean isRedundantUpload(RemoteSegment segment, Lineage lineage) {
    return segment.state() == RemoteSegment.State.COPY_STARTED
        && segment.endOffset() < lineage.firstPendingOffset()
        && lineage.firstMissingOffset() < 0;
  }

  /**
   * Closes the active segment if its upload is needed: to make an earlier leader's unfinished
   * upload redundant, or because the last upload diverges from the log, so that no follower can
   * continue after it.
   */
  private void rollIfNeeded(int leaderEpoch) throws IOException {
    Lineage lineage = partition.lineage();
    LogView view = lineage.view();
    long activeOffset = view.segments()[view.segmentCount() - 1].baseOffset();
    Lineage.Span last = view.isRemote(activeOffset - 1) ? lineage.at(activeOffset - 1) : null;
    boolean diverges =
        last != null && !last.isWhole() && lineage.firstPendingOffset() == activeOffset;
    if (diverges
        || lineage.segments().all().stream()
            .anyMatch(
                segment ->
                    segment.state() == RemoteSegment.State.COPY_STARTED
                        && segment.endOffset() >= activeOffset
                        && segment.endOffset() < view.logEndOffset())) {
      context.await(
          partition
              .handle()
              .runAsLeader(leaderEpoch, local -> local.roll(context.clock.wallClockMs())));
    }
  }

  /** Compares the store's objects with the metadata, if a sweep is due or the log has a gap. */
  private void checkStore(int leaderEpoch) throws IOException {
    long nowMs = context.clock.monotonicMs();
    if (sweepRequested.getAndSet(false)) {
      sweepDelayMs = context.intervalMs;
      nextSweepMs = nowMs;
    }
    if (nowMs < nextSweepMs && partition.lineage().firstMissingOffset() < 0) {
      return;
    }
    // A segment's metadata is committed before its first object is written, so list first.
    List<StoredSegment> stored = context.storage.list(partition.id());
    LogView view = partition.handle().view();
    Lineage lineage = new Lineage(view, context.currentSegments(partition.id()));
    long missing = lineage.firstMissingOffset();
    if (missing >= 0) {
      closeGap(lineage, missing, stored, leaderEpoch);
      return;
    }
    if (!orphans(stored).isEmpty()) {
      context.await(context.metadata.barrier(partition.id()));
      for (StoredSegment segment : orphans(stored)) {
        log.info(
            "Deleting objects that no remote segment refers to partition={} startOffset={} id={}",
            partition.id().topicPartition(),
            segment.startOffset(),
            segment.id());
        context.storage.delete(segment);
      }
    }
    nextSweepMs = nowMs + Math.min(sweepDelayMs, MAX_SWEEP_DELAY_MS);
    sweepDelayMs = 2 * Math.min(sweepDelayMs, MAX_SWEEP_DELAY_MS);
  }

  /** Returns the objects without metadata, unless a gap shows that metadata has been lost. */
  private List<StoredSegment> orphans(List<StoredSegment> stored) throws IOException {
    Lineage lineage = partition.lineage();
    Set<Uuid> known =
        lineage.segments().all().stream().map(RemoteSegment::id).collect(Collectors.toSet());
    return lineage.firstMissingOffset() >= 0
        ? List.of()
        : stored.stream().filter(segment -> !known.contains(segment.id())).toList();
  }

  /**
   * Raises a log start offset that is stale, as after a crash or on a replica that missed a
   * deletion. If objects remain below the new start, it is the metadata that was lost, and they
   * stay.
   */
  private void closeGap(Lineage lineage, long missing, List<StoredSegment> stored, int leaderEpoch)
      throws IOException {
    LogView view = lineage.view();
    long next =
        lineage.spans().stream()
            .mapToLong(Lineage.Span::from)
            .filter(from -> from > missing)
            .findFirst()
            .orElse(view.localStartOffset());
    Set<Uuid> used =
        lineage.spans().stream().map(span -> span.segment().id()).collect(Collectors.toSet());
    if (missing > view.logStartOffset()
        || stored.stream()
            .anyMatch(segment -> segment.startOffset() < next && !used.contains(segment.id()))) {
      throw new IOException(
          "No segment in "
              + UnsupportedTopics.METADATA_TOPIC
              + " has the offsets "
              + missing
              + " to "
              + (next - 1)
              + ". Restore that topic, or give the records up with kafka-delete-records.sh");
    }
    log.warn(
        "The log starts at records that are no longer in the store, as when it has missed a deletion; raising its start offset partition={} from={} to={}",
        partition.id().topicPartition(),
        missing,
        next);
    advanceStart(next, "not in the store", leaderEpoch);
  }
}
