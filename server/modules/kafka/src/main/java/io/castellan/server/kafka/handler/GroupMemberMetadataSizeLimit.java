package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request.CopartitionGroup;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request.KeyValue;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request.Subtopology;
import io.castellan.kafka.protocol.message.StreamsGroupHeartbeat.Request.TopicInfo;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Limits the size of a group member's metadata. The metadata of several members is written to the
 * log in one batch, so one oversized record would make the requests of all those members fail.
 */
public final class GroupMemberMetadataSizeLimit {
  /**
   * The maximum size of a group member's metadata, in characters. At up to three bytes per
   * character, its record stays below the default {@code max.message.bytes} of 1 MiB.
   */
  static final int MAX_CHARS = 256 * 1024;

  private GroupMemberMetadataSizeLimit() {}

  /** Returns the size of a list of names, in characters. */
  public static long ofNames(@Nullable List<String> names) {
    long chars = 0;
    for (String name : names == null ? List.<String>of() : names) {
      chars += name.length() + 1L;
    }
    return chars;
  }

  /** Returns the size of key-value pairs, such as a topic config, in characters. */
  public static long ofPairs(@Nullable List<KeyValue> pairs) {
    long chars = 0;
    for (KeyValue pair : pairs == null ? List.<KeyValue>of() : pairs) {
      chars += pair.key().length() + pair.value().length() + 2L;
    }
    return chars;
  }

  /** Returns the size of a Kafka Streams topology, in characters. */
  public static long ofTopology(List<Subtopology> subtopologies) {
    long chars = 0;
    for (Subtopology subtopology : subtopologies) {
      chars +=
          subtopology.subtopologyId().length()
              + ofNames(subtopology.sourceTopics())
              + ofNames(subtopology.repartitionSinkTopics())
              + ofTopics(subtopology.stateChangelogTopics())
              + ofTopics(subtopology.repartitionSourceTopics());
      for (CopartitionGroup copartitionGroup : subtopology.copartitionGroups()) {
        chars +=
            copartitionGroup.sourceTopics().size()
                + copartitionGroup.repartitionSourceTopics().size()
                + 1L;
      }
    }
    return chars;
  }

  private static long ofTopics(List<TopicInfo> topics) {
    long chars = 0;
    for (TopicInfo topic : topics) {
      chars += topic.name().length() + ofPairs(topic.topicConfigs()) + Long.BYTES;
    }
    return chars;
  }

  /**
   * Returns an error message if a field of a member's metadata has too many characters, otherwise
   * null.
   */
  public static @Nullable String checkLimit(String fieldName, long chars) {
    return chars <= MAX_CHARS
        ? null
        : fieldName
            + " has "
            + chars
            + " characters, which exceeds the limit of "
            + MAX_CHARS
            + ".";
  }
}
