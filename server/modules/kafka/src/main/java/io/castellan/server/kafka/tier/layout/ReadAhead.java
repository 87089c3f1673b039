package io.castellan.server.kafka.tier.layout;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.tier.metadata.RemotePartition;
import io.castellan.server.kafka.tier.metadata.RemoteSegment;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes sequential readers, and downloads what they will need. Thread-safe.
 *
 * <p>A reader's window grows with what it has read, so that a look at a few records downloads
 * little. The partitions that are being read share half of the cache equally.
 */
final class ReadAhead {
  private static final int MAX_MARKS = 8192;
  private static final int MAX_SEGMENTS = 64;
  private static final int GROWTH = 8;
  private static final long ACTIVE_NANOS = TimeUnit.SECONDS.toNanos(10);

  /**
   * Where a read ended.
   *
   * @param position the position in the segment's log after the last batch
   * @param readBytes the total of the consecutive reads that led here, from any segment
   */
  record Mark(Uuid segment, int position, long readBytes) {}

  private record Place(RemotePartition partition, long offset) {}

  private final SegmentCache cache;
  private final long maxBytes;
  private final long sharedBytes;
  private final Map<Place, Mark> marks = new LinkedHashMap<>(16, 0.75f, true);
  private final Map<RemotePartition, Long> lastReadNanos = new LinkedHashMap<>(16, 0.75f, true);

  ReadAhead(SegmentCache cache, long maxBytes, long cacheBytes) {
    this.cache = cache;
    this.maxBytes = maxBytes;
    this.sharedBytes = cacheBytes / 2;
  }

  /** Returns the mark of a recent read that ended just before an offset, or null. */
  synchronized @Nullable Mark find(RemotePartition partition, long offset) {
    return marks.get(new Place(partition, offset));
  }

  synchronized void mark(RemotePartition partition, long nextOffset, Mark mark) {
    marks.put(new Place(partition, nextOffset), mark);
    if (marks.size() > MAX_MARKS) {
      marks.remove(marks.keySet().iterator().next());
    }
  }

  /** Starts the downloads for a reader at a position, which will then have read that many bytes. */
  void start(
      SegmentCache.Segment segment,
      int position,
      long readBytes,
      Iterable<RemoteSegment> following) {
    long share = sharedBytes / activePartitions(segment.metadata.partition());
    long window = Math.min(Math.min(maxBytes, share), GROWTH * readBytes);
    int logBytes = segment.metadata.sizeBytes();
    // The reader downloads its own block.
    long blockEnd = (position / segment.blockBytes + 1L) * segment.blockBytes;
    if (blockEnd < logBytes) {
      segment.prefetch((int) blockEnd, position + window - blockEnd);
    }
    window -= logBytes - position;
    Iterator<RemoteSegment> segments = following.iterator();
    for (int i = 0; i < MAX_SEGMENTS && window > 0 && segments.hasNext(); i++) {
      RemoteSegment next = segments.next();
      cache.prefetch(next, window);
      window -= next.sizeBytes();
    }
  }

  private synchronized int activePartitions(RemotePartition partition) {
    long now = System.nanoTime();
    lastReadNanos.put(partition, now);
    Iterator<Long> oldest = lastReadNanos.values().iterator();
    while (now - oldest.next() > ACTIVE_NANOS) {
      oldest.remove();
    }
    return lastReadNanos.size();
  }
}
