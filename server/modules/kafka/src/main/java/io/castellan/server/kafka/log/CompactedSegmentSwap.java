package io.castellan.server.kafka.log;

import io.castellan.server.kafka.log.segment.LogSegment;
import java.util.List;

/**
 * A group of source segments and the compacted segment that replaces them.
 *
 * @param segment the compacted segment; its files are fsynced and still have the {@code .cleaned}
 *     suffix
 * @param sources adjacent segments in offset order
 * @param truncationCount the log's truncation count when the sources were read
 */
public record CompactedSegmentSwap(
    LogSegment segment, List<LogSegment> sources, int truncationCount) {
  /** Returns the total size in bytes of the source segments. */
  public long sourceBytes() {
    return sources.stream().mapToLong(LogSegment::sizeInBytes).sum();
  }

  /** Returns the size in bytes of the compacted segment. */
  public long bytes() {
    return segment.sizeInBytes();
  }

  /** Deletes a compacted segment that was not swapped in. */
  public void discard() {
    segment.deleteFiles();
    segment.release();
  }
}
