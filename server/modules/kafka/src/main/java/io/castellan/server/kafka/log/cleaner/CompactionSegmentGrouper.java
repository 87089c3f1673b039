package io.castellan.server.kafka.log.cleaner;

import io.castellan.server.config.TopicConfig;
import io.castellan.server.kafka.log.segment.LogSegment;
import java.util.ArrayList;
import java.util.List;

/**
 * Groups adjacent segments that compaction merges into one. A group holds as many as fit in one
 * segment at their current sizes.
 */
final class CompactionSegmentGrouper {
  private CompactionSegmentGrouper() {}

  /**
   * Groups the segments to compact, in offset order.
   *
   * @param limitOffset the offset after the last segment
   */
  static List<List<LogSegment>> groupBySize(
      List<LogSegment> segments, long limitOffset, TopicConfig config) {
    List<List<LogSegment>> groups = new ArrayList<>();
    List<LogSegment> group = new ArrayList<>();
    long bytes = 0;
    long offsetIndexBytes = 0;
    long timeIndexBytes = 0;
    for (int i = 0; i < segments.size(); i++) {
      LogSegment segment = segments.get(i);
      long lastOffset =
          (i + 1 < segments.size() ? segments.get(i + 1).baseOffset() : limitOffset) - 1;
      bytes += segment.sizeInBytes();
      offsetIndexBytes += segment.offsetIndexBytes();
      timeIndexBytes += segment.timeIndexBytes();
      // A merged segment may span at most 2^31 offsets. Empty segments are exempt from this limit,
      // so that compaction does not leave one empty segment for every 2^31 offsets.
      boolean fits =
          bytes <= config.segmentBytes()
              && offsetIndexBytes <= config.segmentIndexBytes()
              && timeIndexBytes <= config.segmentIndexBytes()
              && (segment.sizeInBytes() == 0
                  || group.isEmpty()
                  || lastOffset - group.get(0).baseOffset() <= Integer.MAX_VALUE);
      if (!fits && !group.isEmpty()) {
        groups.add(List.copyOf(group));
        group.clear();
        bytes = segment.sizeInBytes();
        offsetIndexBytes = segment.offsetIndexBytes();
        timeIndexBytes = segment.timeIndexBytes();
      }
      group.add(segment);
    }
    if (!group.isEmpty()) {
      groups.add(List.copyOf(group));
    }
    return groups;
  }
}
