package io.castellan.server.kafka.tier.orphans;

import io.castellan.kafka.protocol.Uuid;
import io.castellan.server.kafka.tier.layout.StoredSegment;
import io.castellan.server.kafka.tier.metadata.MetadataScan;
import io.castellan.server.kafka.tier.metadata.RemotePartition;
import io.castellan.server.kafka.tier.metadata.RemoteSegment;
import io.castellan.server.kafka.tier.metadata.RemoteSegments;
import io.castellan.server.kafkaclient.TopicCalls;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Decides which stored segments of a partition are orphans, and whether they may be removed. */
record OrphanFinder(LiveTopics topics, MetadataScan metadata, List<String> unknownTopicIds) {

  enum Cause {
    NO_METADATA(true, "not in __remote_log_metadata"),
    NO_TOPIC(true, "the cluster no longer has the topic"),
    NEEDED(false, "the log lacks remote records, which these may hold"),
    NO_LEADER(false, "the partition has no leader"),
    FOREIGN(
        false,
        "the cluster has no trace of the topic; if no other cluster has it, add --unknown-topic-id");

    final boolean removable;
    final String text;

    Cause(boolean removable, String text) {
      this.removable = removable;
      this.text = text;
    }
  }

  record Orphans(RemotePartition partition, List<StoredSegment> segments, Cause cause) {}

  /** Returns null if there are none. */
  @Nullable Orphans find(RemotePartition partition, List<StoredSegment> stored)
      throws IOException, InterruptedException {
    RemoteSegments known = metadata.segments(partition);
    if (!partition.topic().equals(topics.name(partition.topicId()))) {
      // With a prefix that is cut short, its rest looks like the start of the topic's name.
      if (topics.name(partition.topicId()) != null) {
        return null;
      }
      boolean isOurs =
          !known.all().isEmpty() || unknownTopicIds.contains(partition.topicId().toString());
      return new Orphans(partition, stored, isOurs ? Cause.NO_TOPIC : Cause.FOREIGN);
    }
    Set<Uuid> ids = known.ids();
    List<StoredSegment> unknown =
        stored.stream().filter(segment -> !ids.contains(segment.id())).toList();
    return unknown.isEmpty()
        ? null
        : new Orphans(partition, unknown, causeInLiveTopic(partition, known));
  }

  private Cause causeInLiveTopic(RemotePartition partition, RemoteSegments known)
      throws IOException, InterruptedException {
    long covered = topics.offset(partition, TopicCalls.EARLIEST);
    long localStart = topics.offset(partition, TopicCalls.EARLIEST_LOCAL);
    if (covered < 0 || localStart < 0) {
      return Cause.NO_LEADER;
    }
    for (RemoteSegment segment : known.in(RemoteSegment.State.COPY_FINISHED).toList()) {
      if (segment.startOffset() <= covered) {
        covered = Math.max(covered, segment.endOffset() + 1);
      }
    }
    return covered < localStart ? Cause.NEEDED : Cause.NO_METADATA;
  }
}
