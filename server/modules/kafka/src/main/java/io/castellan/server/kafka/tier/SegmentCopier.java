package io.castellan.server.kafka.tier;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.server.config.TopicTiering;
import io.castellan.server.kafka.common.UuidGenerator;
import io.castellan.server.kafka.log.LeaderEpochFileCache;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.log.producer.ProducerStateSnapshotFile;
import io.castellan.server.kafka.log.segment.LogSegment;
import io.castellan.server.kafka.tier.layout.SegmentData;
import io.castellan.server.kafka.tier.metadata.RemoteSegment;
import io.castellan.server.storage.StorageException;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Uploads a leader's closed segments that are below the last stable offset, oldest first. */
final class SegmentCopier implements LeaderTask.Work {
  private static final Logger log = LoggerFactory.getLogger(SegmentCopier.class);

  private final TierContext context;
  private final TieredPartition partition;

  /**
   * The upload that is running, or that has failed and is given up before the next, once the store
   * responds. An outage of the store thus adds one segment to the metadata, however long it lasts.
   */
  private @Nullable RemoteSegment attempt;

  SegmentCopier(TierContext context, TieredPartition partition) {
    this.context = context;
    this.partition = partition;
  }

  @Override
  public boolean run(int leaderEpoch, boolean isNewEpoch) throws IOException {
    deleteAttempt();
    TopicTiering tiering = partition.handle().config().tiering();
    Lineage lineage = partition.lineage();
    LogView view = lineage.view();
    int index = view.floorIndex(lineage.firstPendingOffset());
    if (!tiering.copies() || index == view.segmentCount() - 1 || !isDue(view, index, tiering)) {
      return false;
    }
    LogSegment segment = view.segments()[index];
    long endOffset = view.segments()[index + 1].baseOffset();
    if (endOffset <= lineage.firstPendingOffset()
        || endOffset > view.lastStableOffset()
        || segment.verification() != null) {
      return false;
    }
    String topic = partition.id().topic();
    context.metrics.add(topic, RemoteMetrics.Meter.COPY_REQUESTS, 1);
    try {
      if (!context.storeCheck.passes()) {
        return false;
      }
      copy(view, segment, endOffset, leaderEpoch);
    } catch (IOException | StorageException e) {
      if (endOffset <= partition.handle().view().logStartOffset()
          || !partition.handle().config().tiering().copies()) {
        return true; // The segment is no longer wanted.
      }

      throw e;
    }
    context.metrics.add(topic, RemoteMetrics.Meter.COPY_BYTES, segment.sizeInBytes());
    return true;
  }

  private boolean isDue(LogView view, int index, TopicTiering tiering) {
    if (tiering.copyLagMs() == 0 || tiering.copyLagBytes() == 0) {
      return true;
    }
    long nowMs = context.clock.wallClockMs();
    LogSegment segment = view.segments()[index];
    long timestampMs =
        segment.largestTimestampMs() > nowMs
            ? segment.lastModifiedMs()
            : segment.largestTimestampMs();
    long newerBytes =
        Arrays.stream(view.segments()).skip(index + 1L).mapToLong(LogSegment::sizeInBytes).sum();
    return (tiering.copyLagMs() > 0 && nowMs - timestampMs >= tiering.copyLagMs())
        || (tiering.copyLagBytes() > 0 && newerBytes >= tiering.copyLagBytes());
  }

  private void copy(LogView view, LogSegment segment, long endOffset, int leaderEpoch)
      throws IOException {
    BooleanSupplier isWanted =
        () -> partition.leads(leaderEpoch) && partition.handle().config().tiering().copies();
    // The upload has a descriptor of its own, so that the log may close or delete the segment.
    try (FileChannel file = FileChannel.open(segment.path())) {
      SegmentData data = read(view, segment, file, endOffset, leaderEpoch);

      RemoteSegment remote =
          new RemoteSegment(
              partition.id(),
              UuidGenerator.next(),
              segment.baseOffset(),
              endOffset - 1,
              context.brokerId,
              segment.largestTimestampMs(),
              context.clock.wallClockMs(),
              epochsIn(view, segment.baseOffset(), endOffset),
              data.logBytes(),
              null,
              RemoteSegment.State.COPY_STARTED,
              data.txnIndex() == null);
      attempt = remote;

      context.await(context.metadata.add(remote));
      Bytes custom = context.storage.copy(remote, data, context.copyQuota.throttle(isWanted));
      if (custom != null && custom.toByteArray().length > context.maxCustomBytes) {
        throw new IOException(
            "The store's metadata for it exceeds remote.log.metadata.custom.metadata.max.bytes");
      }
      // Only a follower truncates, so an unbroken leadership proves that the file did not change.
      if (!isWanted.getAsBoolean()) {
        throw new IOException("The upload was cancelled");
      }
      // A write that fails may yet be committed, after which replicas rely on the objects.
      attempt = null;
      context.update(List.of(remote.withCustomMetadata(custom)), RemoteSegment.State.COPY_FINISHED);
      log.info(
          "Uploaded a segment partition={} fromOffset={} untilOffset={} bytes={} id={}",
          partition.id().topicPartition(),
          remote.startOffset(),
          endOffset,
          remote.sizeBytes(),
          remote.id());
    } catch (IOException | RuntimeException e) {
      partition.sweepSoon();
      try {
        deleteAttempt();
      } catch (IOException again) {
        e.addSuppressed(again);
      }
      throw e;
    }
  }

  private void deleteAttempt() throws IOException {
    RemoteSegment failed = attempt;
    if (failed == null) {
      return;
    }
    RemoteSegment.State started = RemoteSegment.State.DELETE_STARTED;
    context.update(List.of(failed), started);
    attempt = failed.updated(failed.brokerId(), failed.eventTimeMs(), null, started);
    try {
      context.finishDeletion(List.of(failed), 1);
    } catch (IOException e) {
      // If the store refuses only deletions, the cleaner repeats this one, and uploads go on.
      context.inventory.probeWrite(failed);
      partition.sweepSoon();
    }
    attempt = null;
  }

  private SegmentData read(
      LogView view, LogSegment segment, FileChannel file, long endOffset, int leaderEpoch)
      throws IOException {
    Path directory = Objects.requireNonNull(segment.path().getParent());
    byte[] snapshot = ProducerStateSnapshotFile.content(directory, endOffset);
    if (snapshot == null
        && context.await(
            partition
                .handle()
                .runAsLeader(leaderEpoch, local -> local.rebuildSnapshot(endOffset)))) {
      snapshot = ProducerStateSnapshotFile.content(directory, endOffset);
    }
    if (snapshot == null || !segment.retain()) {
      throw new IOException(
          "The segment " + segment.path() + " or its producer snapshot has been deleted");
    }
    try {
      byte[] txnIndex = segment.txnIndex().toBytes();
      String epochs =
          LeaderEpochFileCache.format(
              view.leaderEpochs().stream()
                  .filter(entry -> entry.startOffset() < endOffset)
                  .toList());
      return new SegmentData(
          file,
          segment.sizeInBytes(),
          segment.indexes().offsets().toBytes(),
          segment.indexes().times().toBytes(),
          snapshot,
          epochs.getBytes(StandardCharsets.UTF_8),
          txnIndex.length == 0 ? null : txnIndex);
    } finally {
      segment.release();
    }
  }

  /** Returns the epochs of an offset range. Offsets before the first epoch count as part of it. */
  private static List<LeaderEpochFileCache.Entry> epochsIn(LogView view, long from, long until) {
    List<LeaderEpochFileCache.Entry> epochs = new ArrayList<>();
    for (LeaderEpochFileCache.Entry entry : view.leaderEpochs()) {
      if (epochs.isEmpty() || entry.startOffset() <= from) {
        epochs.clear();
        epochs.add(new LeaderEpochFileCache.Entry(entry.epoch(), from));
      } else if (entry.startOffset() < until) {
        epochs.add(entry);
      }
    }
    return epochs;
  }
}
