package io.castellan.server.kafka.tier;

import io.castellan.server.kafka.log.LeaderEpochFileCache;
import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.tier.metadata.RemoteSegment;
import io.castellan.server.kafka.tier.metadata.RemoteSegments;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The remote segments that belong to one log. After an unclean leader election the store may have
 * other records at the same offsets, so a segment counts only where its leader epochs are the
 * log's.
 */
record Lineage(LogView view, RemoteSegments segments) {
  /** The offsets of a segment that belong to the log; {@code until} is exclusive. */
  record Span(RemoteSegment segment, long from, long until) {
    /** Returns whether the log agrees with the segment to its end. */
    boolean isWhole() {
      return until > segment.endOffset();
    }
  }

  /** Returns the span that starts at an offset, or null if no finished segment has the offset. */
  @Nullable Span at(long offset) {
    List<LeaderEpochFileCache.Entry> epochs = view.leaderEpochs();
    int index = epochs.size() - 1;
    while (index >= 0 && epochs.get(index).startOffset() > offset) {
      index--;
    }
    if (index < 0) {
      return beforeEpochs(offset);
    }
    RemoteSegment segment =
        offset < view.logEndOffset() ? segments.find(epochs.get(index).epoch(), offset) : null;
    if (segment == null) {
      return null;
    }
    long until = offset;
    for (; index < epochs.size(); index++) {
      long localEnd =
          index + 1 < epochs.size() ? epochs.get(index + 1).startOffset() : view.logEndOffset();
      long remoteEnd = segment.lastOffset(epochs.get(index).epoch()) + 1;
      until = Math.max(until, Math.min(localEnd, remoteEnd));
      if (localEnd != remoteEnd) {
        break;
      }
    }
    return new Span(segment, offset, until);
  }

  /** Any segment will do for records older than Kafka 0.11, or if the epoch file was lost. */
  private @Nullable Span beforeEpochs(long offset) {
    List<RemoteSegment> all = segments.all();
    long end =
        view.leaderEpochs().isEmpty()
            ? view.logEndOffset()
            : view.leaderEpochs().get(0).startOffset();
    for (int i = firstAfter(offset) - 1; i >= 0 && offset < end; i--) {
      RemoteSegment segment = all.get(i);
      if (segment.state() == RemoteSegment.State.COPY_FINISHED && segment.endOffset() >= offset) {
        return new Span(segment, offset, Math.min(end, segment.endOffset() + 1));
      }
    }
    return null;
  }

  /** Returns the index of the first segment that starts after an offset. */
  private int firstAfter(long offset) {
    List<RemoteSegment> all = segments.all();
    int low = 0;
    int high = all.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (all.get(middle).startOffset() <= offset) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /** Returns the consecutive spans from an offset on, lazily, up to the local log or a gap. */
  Stream<Span> remoteFrom(long offset) {
    long end = view.localStartOffset();
    return Stream.iterate(
        offset < end ? at(offset) : null,
        Objects::nonNull,
        span -> span.until < end ? at(span.until) : null);
  }

  /** Returns all spans from the log start offset on, whether or not there are gaps between them. */
  List<Span> spans() {
    List<Span> spans = new ArrayList<>();
    List<RemoteSegment> all = segments.all();
    long end = firstPendingOffset();
    for (long offset = view.logStartOffset(); offset < end; ) {
      Span span = at(offset);
      if (span != null) {
        spans.add(span);
        offset = span.until;
      } else {
        int next = firstAfter(offset);
        offset =
            Math.min(
                next < all.size() ? all.get(next).startOffset() : end,
                offset < view.localStartOffset() ? view.localStartOffset() : end);
      }
    }
    return spans;
  }

  /** Returns the first offset that is neither on the local disk nor in the store, or -1. */
  long firstMissingOffset() {
    long end =
        remoteFrom(view.logStartOffset())
            .mapToLong(Span::until)
            .max()
            .orElse(view.logStartOffset());
    return end < view.localStartOffset() ? end : -1;
  }

  /**
   * Returns the first local offset that must be uploaded. A segment that diverges from the log does
   * not count, because a follower could not continue from the state at its end.
   */
  long firstPendingOffset() {
    long pending = view.localStartOffset();
    for (Span span = at(pending); span != null; ) {
      Span next = at(span.until);
      if (span.isWhole()) {
        pending = span.until;
      } else if (next == null || !next.segment.id().equals(span.segment.id())) {
        break;
      }
      span = next;
    }
    return pending;
  }
}
