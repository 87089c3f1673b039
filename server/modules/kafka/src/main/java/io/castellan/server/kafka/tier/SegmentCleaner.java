package io.castellan.server.kafka.tier;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.config.TopicConfig;
import io.castellan.server.config.TopicTiering;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.store.UnsupportedTopics;
import io.castellan.server.kafka.tier.metadata.RemoteSegment;
import io.castellan.server.kafka.tier.metadata.RemoteSegments;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies retention to both tiers of a leader's log, and deletes the segments that are below its
 * start or were given up.
 */
final class SegmentCleaner implements LeaderTask.Work {
  private static final Logger log = LoggerFactory.getLogger(SegmentCleaner.class);

  /** The most segments that one run deletes, so that other partitions get their turn. */
  private static final int MAX_DELETIONS = 100;

  private final TierContext context;
  private final TieredPartition partition;
  private volatile boolean purging;

  SegmentCleaner(TierContext context, TieredPartition partition) {
    this.context = context;
    this.partition = partition;
  }

  /** Returns true while segments are deleted because tiering was turned off. */
  boolean isPurging() {
    return purging;
  }

  @Override
  public boolean run(int leaderEpoch, boolean isNewEpoch) throws IOException {
    TopicConfig config = partition.handle().config();
    if (config.tiering().copies()) {
      rollIfNeeded(leaderEpoch);
    }
    if (config.tiering().enabled() && config.delete()) {
      applyRetention(config, leaderEpoch);
    }
    // Uploads, retention and the log start never wait for a deletion, nor does it for a gap.
    IOException gap = closeGap(leaderEpoch);
    startDeletions(leaderEpoch);
    List<RemoteSegment> started =
        context.segments(partition.id()).in(RemoteSegment.State.DELETE_STARTED).toList();
    if (!started.isEmpty() && context.storeCheck.passes()) {
      context.finishDeletion(started, MAX_DELETIONS);
      if (started.size() > MAX_DELETIONS) {
        return true;
      }
    }
    if (gap != null) {
      throw gap;
    }
    return false;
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

  /** Records which segments are to go, oldest first. */
  private void startDeletions(int leaderEpoch) throws IOException {
    // Set before the config is read, so that no replica trusts an upload that is about to go.
    purging = !partition.handle().config().tiering().enabled();
    try {
      TopicTiering tiering = partition.handle().config().tiering();
      boolean deletesAll = purging && !tiering.enabled() && tiering.deleteOnDisable();
      Lineage lineage = partition.lineage();
      List<RemoteSegment> unneeded =
          lineage.segments().all().stream()
              .filter(segment -> segment.state() != RemoteSegment.State.DELETE_STARTED)
              .filter(segment -> deletesAll || RemoteUsage.isExpired(segment, lineage.view()))
              .toList();
      if (unneeded.isEmpty() || !context.storeCheck.passes()) {
        return;
      }
      // After a crash, the log must not start at a segment that is gone.
      context.await(partition.handle().checkpoint());
      for (RemoteSegment segment : unneeded) {
        if (!partition.leads(leaderEpoch)
            || (deletesAll && partition.handle().config().tiering().enabled())) {
          return;
        }
        context.update(List.of(segment), RemoteSegment.State.DELETE_STARTED);
        if (segment.state() == RemoteSegment.State.COPY_STARTED) {
          partition.sweepSoon();
        }
      }
    } finally {
      purging = false;
    }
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
            .anyMatch(segment ->
                segment.state() == RemoteSegment.State.COPY_STARTED
                    && segment.endOffset() >= activeOffset
                    && segment.endOffset() < view.logEndOffset())) {
      context.await(
          partition
              .handle()
              .runAsLeader(leaderEpoch, local -> local.roll(context.clock.wallClockMs())));
    }
  }

  /**
   * Raises a log start offset that is stale, as after the loss of a checkpoint or on a replica that
   * missed a deletion.
   *
   * @return the problem if a gap remains
   */
  private @Nullable IOException closeGap(int leaderEpoch) throws IOException {
    if (partition.lineage().firstMissingOffset() < 0) {
      return null;
    }
    LogView view = partition.handle().view();
    Lineage lineage = new Lineage(view, context.currentSegments(partition.id()));
    long missing = lineage.firstMissingOffset();
    if (missing < 0) {
      return null;
    }
    long next =
        lineage.spans().stream()
            .mapToLong(Lineage.Span::from)
            .filter(from -> from > missing)
            .findFirst()
            .orElse(view.localStartOffset());
    if (missing > view.logStartOffset() || !wasDeletedUntil(next, lineage)) {
      return new IOException(
          "No segment in %s has the offsets %d to %d. Restore that topic, restart the leader with rsm.config.castellan.rebuild.metadata=true, or give the records up with kafka-delete-records.sh"
              .formatted(UnsupportedTopics.METADATA_TOPIC, missing, next - 1));
    }
    log.warn(
        "The log starts at records that have been deleted; raising its start offset partition={} from={} to={}",
        partition.id().topicPartition(),
        missing,
        next);
    advanceStart(next, "deleted earlier", leaderEpoch);
    return null;
  }

  /**
   * The metadata records the deletion of what was uploaded. For other records, the leader epoch
   * file shows where the log started. It may have been rebuilt, so it counts only if nothing
   * contradicts it.
   */
  private boolean wasDeletedUntil(long offset, Lineage lineage) {
    RemoteSegments segments = lineage.segments();
    // Such a segment is of another lineage, and would count as expired afterwards.
    if (segments
        .in(RemoteSegment.State.COPY_FINISHED)
        .anyMatch(segment -> segment.endOffset() < offset)) {
      return false;
    }
    if (segments.deletions().untilOffset() >= offset) {
      return true;
    }
    Set<Uuid> known = segments.ids();
    return lineage.view().leaderEpochs().stream().allMatch(epoch -> epoch.startOffset() >= offset)
        && context.inventory.tryList(partition.id()).stream()
            .allMatch(segment -> segment.startOffset() >= offset || known.contains(segment.id()));
  }
}
