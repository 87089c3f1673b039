package io.castellan.server.kafka.tier;

import io.castellan.server.kafka.log.LogView;
import io.castellan.server.kafka.log.segment.LogSegment;
import io.castellan.server.kafka.tier.metadata.RemoteSegment;
import java.util.Arrays;
import java.util.List;
import java.util.LongSummaryStatistics;

/**
 * The sizes of a tiered log.
 *
 * @param segments the number of remote segments in any state
 * @param remoteBytes the size of the uploaded segments that belong to the log
 * @param totalBytes the size of both tiers, without counting a segment twice
 * @param copyLagSegments the closed segments that have not been uploaded
 * @param deleteLagSegments the expired segments that are still in the store
 */
record RemoteUsage(
    long segments,
    long remoteBytes,
    long localBytes,
    long totalBytes,
    long copyLagSegments,
    long copyLagBytes,
    long deleteLagSegments,
    long deleteLagBytes) {
  static final RemoteUsage NONE = new RemoteUsage(0, 0, 0, 0, 0, 0, 0, 0);

  static RemoteUsage of(Lineage lineage, List<Lineage.Span> spans) {
    LogView view = lineage.view();
    long remoteBytes = spans.stream().mapToLong(span -> span.segment().sizeBytes()).sum();
    int active = view.segmentCount() - 1;
    int firstPending = view.floorIndex(lineage.firstPendingOffset());
    long lagBytes =
        Arrays.stream(view.segments(), firstPending, active)
            .mapToLong(LogSegment::sizeInBytes)
            .sum();
    LongSummaryStatistics expired =
        lineage.segments().all().stream()
            .filter(segment -> isExpired(segment, view))
            .mapToLong(RemoteSegment::sizeBytes)
            .summaryStatistics();
    return new RemoteUsage(
        lineage.segments().all().size(),
        remoteBytes,
        view.sizeInBytes(),
        remoteBytes + lagBytes + view.segments()[active].sizeInBytes(),
        active - firstPending,
        lagBytes,
        expired.getCount(),
        expired.getSum());
  }

  static boolean isExpired(RemoteSegment segment, LogView view) {
    return segment.endOffset() < view.logStartOffset()
        || segment.state() == RemoteSegment.State.DELETE_STARTED;
  }
}
