package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.OffsetCommit;
import io.castellan.kafka.protocol.message.OffsetFetch;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.RequestLimits;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.group.ZooKeeperOffsets;
import io.castellan.server.kafka.znodes.ConsumerOffsetZnode;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * Handles version 0 of OffsetCommit and OffsetFetch, which Kafka 0.8 clients use to store offsets
 * in ZooKeeper. As in Apache Kafka, a partition that is unknown or has no stored offset gets offset
 * -1 and {@code UNKNOWN_TOPIC_OR_PARTITION}.
 */
final class OldOffsets {
  private static final long NO_OFFSET = -1;

  private final ZooKeeperOffsets offsets;
  private final Supplier<ClusterImage> cluster;
  private final int maxMetadataBytes;

  /**
   * Creates the handler.
   *
   * @param maxMetadataBytes the value of {@code offset.metadata.max.bytes}; the metadata is checked
   *     but not stored
   */
  OldOffsets(ZooKeeperOffsets offsets, Supplier<ClusterImage> cluster, int maxMetadataBytes) {
    this.offsets = offsets;
    this.cluster = cluster;
    this.maxMetadataBytes = maxMetadataBytes;
  }

  void commit(
      RequestContext context, OffsetCommit.Request request, Answer<OffsetCommit.Response> answer) {
    if (rejects(
        request.topics().stream().mapToInt(topic -> topic.partitions().size()).sum(), answer)) {
      return;
    }
    ClusterImage image = cluster.get();
    List<OffsetCommit.Response.Topic> topics = new ArrayList<>();
    Countdown left = new Countdown(() -> answer.send(new OffsetCommit.Response(0, topics)));
    for (OffsetCommit.Request.Topic topic : request.topics()) {
      OffsetCommit.Response.Partition[] outcome =
          new OffsetCommit.Response.Partition[topic.partitions().size()];
      for (int i = 0; i < outcome.length; i++) {
        OffsetCommit.Request.Partition wanted = topic.partitions().get(i);
        ErrorCode refused = denied(context, request.groupId(), topic.name(), Operation.READ);
        if (refused == ErrorCode.NONE) {
          refused = judge(image, request.groupId(), topic.name(), wanted);
        }
        int place = i;
        outcome[i] = new OffsetCommit.Response.Partition(wanted.partitionIndex(), refused.code());
        if (refused == ErrorCode.NONE) {
          left.add();
          offsets.commit(
              request.groupId(),
              new TopicPartition(topic.name(), wanted.partitionIndex()),
              wanted.committedOffset(),
              error -> {
                outcome[place] =
                    new OffsetCommit.Response.Partition(wanted.partitionIndex(), error.code());
                left.done();
              });
        }
      }
      topics.add(
          new OffsetCommit.Response.Topic(topic.name(), topic.topicId(), Arrays.asList(outcome)));
    }
    left.done();
  }

  /**
   * Rejects the request if it has too many partitions, since each costs one ZooKeeper operation.
   * Returns whether it was rejected.
   */
  private static boolean rejects(int partitions, Answer<?> answer) {
    String excess = RequestLimits.get().checkChanges(partitions);
    if (excess != null) {
      answer.reject(excess);
    }
    return excess != null;
  }

  /** Checks that the client may perform the operation on both the group and the topic. */
  private static ErrorCode denied(
      RequestContext context, String group, String topic, Operation ofGroup) {
    if (!context.mayWithGroup(ofGroup, group)) {
      return ErrorCode.GROUP_AUTHORIZATION_FAILED;
    }
    return context.mayWithTopic(ofGroup, topic)
        ? ErrorCode.NONE
        : ErrorCode.TOPIC_AUTHORIZATION_FAILED;
  }

  private ErrorCode judge(
      ClusterImage image, String group, String topic, OffsetCommit.Request.Partition wanted) {
    if (!ConsumerOffsetZnode.isValidGroup(group)) {
      return ErrorCode.INVALID_GROUP_ID;
    }
    if (image.partition(topic, wanted.partitionIndex()) == null) {
      return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    }
    String metadata = wanted.committedMetadata();
    return metadata != null && metadata.length() > maxMetadataBytes
        ? ErrorCode.OFFSET_METADATA_TOO_LARGE
        : ErrorCode.NONE;
  }

  void fetch(
      RequestContext context, OffsetFetch.Request request, Answer<OffsetFetch.Response> answer) {
    ClusterImage image = cluster.get();
    List<OffsetFetch.Response.Topic> topics = new ArrayList<>();
    Countdown left =
        new Countdown(
            () ->
                answer.send(new OffsetFetch.Response(0, topics, ErrorCode.NONE.code(), List.of())));
    List<OffsetFetch.Request.Topic> wanted =
        request.topics() == null ? List.of() : request.topics();
    if (rejects(wanted.stream().mapToInt(topic -> topic.partitionIndexes().size()).sum(), answer)) {
      return;
    }
    for (OffsetFetch.Request.Topic topic : wanted) {
      ErrorCode denied = denied(context, request.groupId(), topic.name(), Operation.DESCRIBE);
      OffsetFetch.Response.Partition[] found =
          new OffsetFetch.Response.Partition[topic.partitionIndexes().size()];
      for (int i = 0; i < found.length; i++) {
        int partition = topic.partitionIndexes().get(i);
        int place = i;
        found[i] =
            answer(
                partition,
                NO_OFFSET,
                denied == ErrorCode.NONE ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION : denied);
        if (denied == ErrorCode.NONE
            && ConsumerOffsetZnode.isValidGroup(request.groupId())
            && image.partition(topic.name(), partition) != null) {
          left.add();
          offsets.fetch(
              request.groupId(),
              new TopicPartition(topic.name(), partition),
              (error, offset) -> {
                if (error != ErrorCode.NONE || offset != NO_OFFSET) {
                  found[place] = answer(partition, offset, error);
                }
                left.done();
              });
        }
      }
      topics.add(new OffsetFetch.Response.Topic(topic.name(), Arrays.asList(found)));
    }
    left.done();
  }

  private static OffsetFetch.Response.Partition answer(
      int partition, long offset, ErrorCode error) {
    return new OffsetFetch.Response.Partition(partition, offset, -1, "", error.code());
  }

  /** Runs a callback after all added operations, and the caller that started them, are done. */
  private static final class Countdown {
    private final AtomicInteger left = new AtomicInteger(1);
    private final Runnable last;

    Countdown(Runnable last) {
      this.last = last;
    }

    void add() {
      left.incrementAndGet();
    }

    void done() {
      if (left.decrementAndGet() == 0) {
        last.run();
      }
    }
  }
}
