package io.castellan.server.kafka.tier;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.config.RetryBackoff;
import io.castellan.server.kafka.store.UnsupportedTopics;
import io.castellan.server.kafka.tier.layout.StoredSegment;
import io.castellan.server.kafka.tier.metadata.RemotePartition;
import io.castellan.server.kafka.tier.metadata.RemoteSegment;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Compares a leader's objects with the metadata. It settles the uploads that crashes have left, and
 * reports the rest.
 */
final class StoreSweeper implements LeaderTask.Work {
  private static final long MAX_DELAY_MS = TimeUnit.DAYS.toMillis(1);

  /** The most task intervals until a report is brought up to date. */
  private static final int REPORT_INTERVALS = 20;

  private final TierContext context;
  private final TieredPartition partition;
  private final AtomicBoolean requested = new AtomicBoolean();
  private int sweeps;
  private long nextMs;

  StoreSweeper(TierContext context, TieredPartition partition) {
    this.context = context;
    this.partition = partition;
  }

  /**
   * Sweeps soon, and again at growing intervals. A request that timed out, or that a deposed leader
   * sent, can create an object after its segment has been deleted.
   */
  void sweepSoon() {
    requested.set(true);
  }

  @Override
  public boolean run(int leaderEpoch, boolean isNewEpoch) throws IOException {
    long nowMs = context.clock.monotonicMs();
    long intervalMs = Math.min(context.intervalMs, MAX_DELAY_MS);
    if (requested.getAndSet(false) || isNewEpoch) {
      sweeps = 0;
      nextMs = nowMs;
    }
    if (nowMs >= nextMs) {
      sweep();
      long delayMs = new RetryBackoff(intervalMs, MAX_DELAY_MS).delayMs(++sweeps);
      nextMs =
          nowMs + (context.orphans.has(partition.id()) ? REPORT_INTERVALS * intervalMs : delayMs);
    }
    settleUploads();
    return false;
  }

  private void sweep() throws IOException {
    RemotePartition id = partition.id();
    Set<Uuid> known = new HashSet<>(context.segments(id).ids());
    // A segment's metadata is committed before its first object is written, so list first.
    List<StoredSegment> unknown = new ArrayList<>(context.inventory.tryList(id));
    known.addAll(context.currentSegments(id).ids());
    unknown.removeIf(segment -> known.contains(segment.id()));
    List<Uuid> abandoned = context.segments(id).deletions().abandoned();
    List<StoredSegment> late =
        unknown.stream().filter(segment -> abandoned.contains(segment.id())).toList();
    unknown.removeAll(late);
    if (!unknown.isEmpty() && !context.orphans.has(id)) {
      // A leader that is cut off does not know its successor's uploads.
      context.await(context.metadata.barrier(id));
      known.addAll(context.segments(id).ids());
      unknown.removeIf(segment -> known.contains(segment.id()));
    }
    context.orphans.set(id, unknown.size(), "not in " + UnsupportedTopics.METADATA_TOPIC);
    for (StoredSegment segment : late) {
      context.inventory.delete(context.inventory.stem(segment));
    }
  }

  /**
   * An upload may finish at any moment, even that of a deposed leader, and replicas then delete
   * their copies. The metadata has no conditional write, so it is given up only once others have
   * its offsets. One that is complete stays: this metadata may be a backup, whose original relies
   * on it.
   */
  private void settleUploads() throws IOException {
    Lineage lineage = partition.lineage();
    for (RemoteSegment upload : lineage.segments().in(RemoteSegment.State.COPY_STARTED).toList()) {
      if (upload.endOffset() < lineage.firstPendingOffset()
          && lineage.firstMissingOffset() < 0
          && context.storeCheck.passes()) {
        boolean isComplete;
        try {
          isComplete = context.inventory.isComplete(context.inventory.stem(upload));
        } catch (IOException e) {
          // Without the right to list, S3 does not tell that an object is missing. Retention takes
          // it.
          return;
        }
        context.update(
            List.of(upload),
            isComplete ? RemoteSegment.State.COPY_FINISHED : RemoteSegment.State.DELETE_STARTED);
        sweepSoon();
      }
    }
  }
}
