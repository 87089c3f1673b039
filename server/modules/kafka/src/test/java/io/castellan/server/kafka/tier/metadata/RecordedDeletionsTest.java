package io.castellan.server.kafka.tier.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.log.LeaderEpochFileCache.Entry;
import io.castellan.server.kafka.tier.metadata.MetadataEvent.SegmentAdded;
import io.castellan.server.kafka.tier.metadata.MetadataEvent.SegmentId;
import io.castellan.server.kafka.tier.metadata.MetadataEvent.SegmentUpdated;
import io.castellan.server.kafka.tier.metadata.RemoteSegment.State;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class RecordedDeletionsTest {
  private static final RemotePartition PARTITION = new RemotePartition("t", new Uuid(1, 2), 0);

  private SegmentMetadataCache cache = new SegmentMetadataCache();
  private long lastId;

  @Test
  void uploadThatADeposedLeaderGivesUpIsAbandonedEvenIfItsSuccessorFinishedIt() {
    finished(0, 199);
    finished(200, 259);
    finished(260, 339);
    RemoteSegment deposed = finished(200, 279);

    delete(deposed);

    assertEquals(new RecordedDeletions(0, List.of(deposed.id()), false), segments().deletions());
  }

  /** The recorded offset covers every record that is gone, and none that retention keeps. */
  @Test
  void recordedOffsetFollowsRetentionOverOverlappingSegments() {
    for (int seed = 0; seed < 300; seed++) {
      Random random = new Random(seed);
      cache = new SegmentMetadataCache();
      for (long next = 0; next < 200; ) {
        // A new leader has other segment boundaries.
        long start = Math.max(0, next - (random.nextBoolean() ? 0 : random.nextInt(20)));
        next = finished(start, next + random.nextInt(20)).endOffset() + 1;
      }
      for (long logStart = 0; logStart < 200; logStart += random.nextInt(30)) {
        long start = logStart + random.nextInt((int) (200 - logStart));
        delete(finished(start, Math.min(199, start + random.nextInt(30))));
        for (RemoteSegment segment : segments().all()) {
          if (segment.endOffset() < logStart) {
            delete(segment);
          }
        }
        long until = segments().deletions().untilOffset();
        assertTrue(
            segments().all().get(0).startOffset() <= until && until <= logStart,
            "seed " + seed + ": " + until + " with the log start at " + logStart);
      }
    }
  }

  private RemoteSegments segments() {
    return cache.segments(PARTITION);
  }

  private RemoteSegment finished(long start, long end) {
    RemoteSegment segment =
        new RemoteSegment(
            PARTITION,
            new Uuid(0, ++lastId),
            start,
            end,
            1,
            0,
            0,
            List.of(new Entry(0, start)),
            1,
            null,
            State.COPY_STARTED,
            true);
    cache.apply(SegmentAdded.of(segment));
    update(segment, State.COPY_FINISHED);
    return segment;
  }

  private void delete(RemoteSegment segment) {
    update(segment, State.DELETE_STARTED);
    update(segment, State.DELETE_FINISHED);
  }

  private void update(RemoteSegment segment, State state) {
    cache.apply(new SegmentUpdated(new SegmentId(PARTITION, segment.id()), 1, 0, null, state.id));
  }
}
