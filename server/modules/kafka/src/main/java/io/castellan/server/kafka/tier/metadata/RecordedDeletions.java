package io.castellan.server.kafka.tier.metadata;

import io.castellan.kafka.protocol.Uuid;
import java.util.List;
import java.util.stream.Stream;

/**
 * What the metadata topic says has been deleted of one partition. A segment that is merely missing
 * from the list proves nothing, because the topic may have lost records.
 *
 * @param untilOffset the offset after the highest finished segment whose deletion has started,
 *     unless other segments have its records
 * @param abandoned the latest uploads that were given up. A request that timed out may create their
 *     objects later.
 * @param topicDeleted whether a broker has recorded that the controller deleted the topic
 */
public record RecordedDeletions(long untilOffset, List<Uuid> abandoned, boolean topicDeleted) {
  static final RecordedDeletions NONE = new RecordedDeletions(0, List.of(), false);

  private static final int MAX_ABANDONED = 32;

  /**
   * Adds a segment, in the state that it had before its deletion started. A finished one that
   * duplicates others counts as abandoned: a deposed leader deletes its upload without knowing that
   * its successor has found it complete.
   */
  RecordedDeletions with(RemoteSegment segment, RemoteSegments others) {
    boolean isDuplicate =
        others.find(segment.epochs().get(0).epoch(), segment.startOffset()) != null
            && others.find(segment.lastEpoch(), segment.endOffset()) != null;
    if (segment.state() == RemoteSegment.State.COPY_FINISHED && !isDuplicate) {
      return new RecordedDeletions(
          Math.max(untilOffset, segment.endOffset() + 1), abandoned, topicDeleted);
    }
    return new RecordedDeletions(
        untilOffset,
        Stream.concat(Stream.of(segment.id()), abandoned.stream()).limit(MAX_ABANDONED).toList(),
        topicDeleted);
  }

  RecordedDeletions withTopic() {
    return new RecordedDeletions(untilOffset, abandoned, true);
  }
}
