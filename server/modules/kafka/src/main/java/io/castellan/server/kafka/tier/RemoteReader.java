package io.castellan.server.kafka.tier;

import io.castellan.kafka.protocol.record.RecordBatch;
import io.castellan.server.kafka.log.FetchIsolation;
import io.castellan.server.kafka.log.LeaderEpochFileCache;
import io.castellan.server.kafka.log.LogPrefix;
import io.castellan.server.kafka.log.LogSegmentSlice;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.log.RecordBatchSummary;
import io.castellan.server.kafka.log.producer.ProducerStateSnapshotFile;
import io.castellan.server.kafka.log.segment.AbortedTxn;
import io.castellan.server.kafka.log.segment.TimestampAndOffset;
import io.castellan.server.kafka.tier.layout.RemoteRead;
import io.castellan.server.kafka.tier.layout.RemoteSlice;
import io.castellan.server.kafka.tier.metadata.RemotePartition;
import io.castellan.server.kafka.tier.metadata.RemoteSegment;
import io.castellan.server.kafka.tier.metadata.RemoteSegments;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads a log's remote part across segments. Every method blocks. */
record RemoteReader(TierContext context, RemotePartition partition, LogView view) {
  /** Downloaded batches, and the offset after them. */
  record Batches(LogSegmentSlice slice, int firstBatchBytes, long nextOffset) {}

  /** Returns the remote segments, of which one has the offset. A follower may learn of it late. */
  private Lineage lineageWith(long offset) throws IOException {
    RemoteSegments known = context.metadata.segments(partition);
    Lineage lineage = known == null ? null : new Lineage(view, known);
    if (lineage == null || lineage.at(offset) == null) {
      lineage = new Lineage(view, context.currentSegments(partition));
    }
    return lineage;
  }

  private Lineage.Span spanAt(long offset) throws IOException {
    Lineage.Span span = lineageWith(offset).at(offset);
    if (span == null) {
      throw new IOException("No remote segment has the offset " + offset);
    }
    return span;
  }

  /**
   * Returns the batches at an offset, or null if there are none before the local log or the limit.
   */
  @Nullable Batches read(long offset, int maxBytes, FetchIsolation isolation) throws IOException {
    long limit = view.maxReadOffset(isolation);
    for (long next = offset; next < Math.min(limit, view.localStartOffset()); ) {
      Lineage.Span span = spanAt(next);
      Lineage lineage = new Lineage(view, context.segments(partition));
      Iterable<RemoteSegment> following =
          () -> lineage.remoteFrom(span.until()).map(Lineage.Span::segment).iterator();
      long until = Math.min(limit, span.until());
      RemoteRead read =
          context.storage.read(span.segment(), next, maxBytes, true, until, following);
      RemoteSlice found = read.slice();
      if (found != null) {
        return batches(found, span, offset, read.nextOffset(), isolation);
      }
      // Without progress, the next batch lies beyond the span or the limit.
      next = read.nextOffset() > next ? Math.min(read.nextOffset(), until) : until;
    }
    return null;
  }

  private Batches batches(
      RemoteSlice found, Lineage.Span span, long offset, long nextOffset, FetchIsolation isolation)
      throws IOException {
    List<AbortedTxn> aborted = new ArrayList<>();
    LogSegmentSlice slice =
        new LogSegmentSlice(
            new RemoteSliceSource(found, aborted), found.position(), found.sizeInBytes());
    try {
      boolean committed = isolation == FetchIsolation.TXN_COMMITTED;
      List<RecordBatchSummary> headers = slice.batches(committed ? nextOffset : offset);
      if (committed
          && headers.stream()
              .anyMatch(batch -> batch.txnProducerId() != RecordBatch.NO_PRODUCER_ID)) {
        collectAborted(span, offset, nextOffset, aborted);
      }
      return new Batches(slice, headers.get(0).sizeInBytes(), nextOffset);
    } catch (IOException | RuntimeException e) {
      slice.release();
      throw e;
    }
  }

  /** An abort is indexed where its marker is, which may be in any later segment of either tier. */
  private void collectAborted(Lineage.Span first, long from, long until, List<AbortedTxn> aborted)
      throws IOException {
    long localStart = view.localStartOffset();
    for (long offset = first.from(); offset < localStart; ) {
      Lineage.Span span = spanAt(offset);
      long end = Math.min(span.until(), localStart);
      for (AbortedTxn txn : context.storage.abortedTxns(span.segment())) {
        if (txn.lastOffset() >= offset && txn.lastOffset() < end) {
          if (txn.lastOffset() >= from && txn.firstOffset() < until) {
            aborted.add(txn);
          }
          if (txn.lastStableOffset() >= until) {
            return;
          }
        }
      }
      offset = end;
    }
    aborted.addAll(view.abortedTxns(0, from, until));
  }

  /** Returns the first remote record at or after a timestamp, or null. */
  @Nullable TimestampAndOffset search(long timestamp) throws IOException {
    for (long offset = view.logStartOffset(); offset < view.localStartOffset(); ) {
      Lineage.Span span = spanAt(offset);
      TimestampAndOffset found =
          span.segment().maxTimestampMs() < timestamp
              ? null
              : context.storage.findTimestamp(span.segment(), timestamp, offset);
      if (found != null && found.offset() < span.until()) {
        return found;
      }
      offset = span.until();
    }
    return null;
  }

  /** Returns the first remote record with the largest timestamp, unless that is below a bound. */
  @Nullable TimestampAndOffset searchMax(long atLeast) throws IOException {
    List<Lineage.Span> spans = new ArrayList<>();
    for (long offset = view.logStartOffset();
        offset < view.localStartOffset();
        offset = spans.get(spans.size() - 1).until()) {
      spans.add(spanAt(offset));
    }
    // The sort is stable, so the earliest of equal segments comes first.
    spans.sort(
        Comparator.comparingLong((Lineage.Span span) -> span.segment().maxTimestampMs())
            .reversed());
    TimestampAndOffset best = null;
    for (Lineage.Span span : spans) {
      long bound = best == null ? atLeast : best.timestamp() + 1;
      if (span.segment().maxTimestampMs() < bound) {
        break;
      }
      TimestampAndOffset found = maxIn(span, bound);
      best = found == null ? best : found;
    }
    return best;
  }

  /** The segment's own maximum may be outside the span, as after DeleteRecords. */
  private @Nullable TimestampAndOffset maxIn(Lineage.Span span, long atLeast) throws IOException {
    TimestampAndOffset best = find(span, span.segment().maxTimestampMs());
    long low = atLeast;
    long high = best == null ? span.segment().maxTimestampMs() - 1 : -1;
    while (low <= high) {
      long middle = (low + high) >>> 1;
      TimestampAndOffset found = find(span, middle);
      if (found == null) {
        high = middle - 1;
      } else {
        best = found;
        low = found.timestamp() + 1;
      }
    }
    return best;
  }

  private @Nullable TimestampAndOffset find(Lineage.Span span, long timestamp) throws IOException {
    TimestampAndOffset found =
        context.storage.findTimestamp(span.segment(), timestamp, span.from());
    return found != null && found.offset() < span.until() ? found : null;
  }

  /** Returns the state after the segment that has an offset in one of the leader's epochs. */
  LogPrefix prefixThrough(long offset, int leaderEpoch) throws IOException {
    RemoteSegments segments = context.currentSegments(partition);
    RemoteSegment segment = segments.find(leaderEpoch, offset);
    if (segment != null) {
      String epochs = new String(context.storage.leaderEpochs(segment), StandardCharsets.UTF_8);
      return new LogPrefix(
          segment.endOffset() + 1, LeaderEpochFileCache.parse(epochs), producerSnapshot(segment));
    }
    // A leader that was restored, or has lost its epoch file, has no epochs below its local log,
    // and confirms whichever one it is asked about. The follower continues as it does: after the
    // newest segment that ends there, and without epochs.
    RemoteSegment last =
        segments
            .in(RemoteSegment.State.COPY_FINISHED)
            .filter(candidate -> candidate.endOffset() == offset)
            .max(Comparator.comparingInt(RemoteSegment::lastEpoch))
            .orElseThrow(() ->
                new IOException(
                    "No remote segment has the offset "
                        + offset
                        + " in leader epoch "
                        + leaderEpoch));
    return new LogPrefix(offset + 1, List.of(), producerSnapshot(last));
  }

  private byte[] producerSnapshot(RemoteSegment segment) throws IOException {
    byte[] snapshot = context.storage.producerSnapshot(segment);
    String problem = ProducerStateSnapshotFile.check(ByteBuffer.wrap(snapshot));
    if (problem != null) {
      throw new IOException(
          "The producer snapshot of segment " + segment.id() + " is damaged: " + problem);
    }
    return snapshot;
  }
}
