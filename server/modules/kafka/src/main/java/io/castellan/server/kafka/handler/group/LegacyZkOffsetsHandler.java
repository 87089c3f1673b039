package io.castellan.server.kafka.handler.group;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.OffsetCommit;
import io.castellan.kafka.protocol.message.OffsetFetch;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.group.LegacyZkOffsetStorage;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.KafkaResourceLimits;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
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
final class LegacyZkOffsetsHandler {
  private static final long NO_OFFSET = -1;

  private final LegacyZkOffsetStorage offsets;
  private final Supplier<ClusterImage> cluster;
  private final int maxMetadataBytes;

  /**
   * Creates the handler.
   *
   * @param maxMetadataBytes the value of {@code offset.metadata.max.bytes}; the metadata is checked
   *     but not stored
   */
  LegacyZkOffsetsHandler(
      LegacyZkOffsetStorage offsets, Supplier<ClusterImage> cluster, int maxMetadataBytes) {
    this.offsets = offsets;
    this.cluster = cluster;
    this.maxMetadataBytes = maxMetadataBytes;
  }

  void commit(
      RequestContext context,
      OffsetCommit.Request request,
      KafkaRequestResponder<OffsetCommit.Response> responder) {
    if (rejectIfTooMany(
        request.topics().stream().mapToInt(topic -> topic.partitions().size()).sum(), responder)) {
      return;
    }
    ClusterImage image = cluster.get();
    List<OffsetCommit.Response.Topic> topics = new ArrayList<>();
    Countdown pending = new Countdown(() -> responder.send(new OffsetCommit.Response(0, topics)));
    for (OffsetCommit.Request.Topic topic : request.topics()) {
      OffsetCommit.Response.Partition[] results =
          new OffsetCommit.Response.Partition[topic.partitions().size()];
      for (int i = 0; i < results.length; i++) {
        OffsetCommit.Request.Partition requested = topic.partitions().get(i);
        ErrorCode checkError =
            authorize(context, request.groupId(), topic.name(), KafkaAclOperation.READ);
        if (checkError == ErrorCode.NONE) {
          checkError = validate(image, request.groupId(), topic.name(), requested);
        }
        int resultIndex = i;
        results[i] =
            new OffsetCommit.Response.Partition(requested.partitionIndex(), checkError.code());
        if (checkError == ErrorCode.NONE) {
          pending.add();
          offsets.commit(
              request.groupId(),
              new TopicPartition(topic.name(), requested.partitionIndex()),
              requested.committedOffset(),
              error -> {
                results[resultIndex] =
                    new OffsetCommit.Response.Partition(requested.partitionIndex(), error.code());
                pending.done();
              });
        }
      }
      topics.add(
          new OffsetCommit.Response.Topic(topic.name(), topic.topicId(), Arrays.asList(results)));
    }
    pending.done();
  }

  /**
   * Rejects the request if it has too many partitions, since each costs one ZooKeeper operation.
   * Returns whether it was rejected.
   */
  private static boolean rejectIfTooMany(int partitions, KafkaRequestResponder<?> responder) {
    String limitViolation = KafkaResourceLimits.get().checkChanges(partitions);
    if (limitViolation != null) {
      responder.reject(limitViolation);
    }
    return limitViolation != null;
  }

  /** Checks that the client may perform the operation on both the group and the topic. */
  private static ErrorCode authorize(
      RequestContext context, String group, String topic, KafkaAclOperation operation) {
    if (!context.authorizeGroup(operation, group)) {
      return ErrorCode.GROUP_AUTHORIZATION_FAILED;
    }
    return context.authorizeTopic(operation, topic)
        ? ErrorCode.NONE
        : ErrorCode.TOPIC_AUTHORIZATION_FAILED;
  }

  private ErrorCode validate(
      ClusterImage image, String group, String topic, OffsetCommit.Request.Partition requested) {
    if (!LegacyZkOffsetStorage.isValidGroup(group)) {
      return ErrorCode.INVALID_GROUP_ID;
    }
    if (image.partition(topic, requested.partitionIndex()) == null) {
      return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    }
    if (LegacyZkOffsetStorage.NONE.equals(offsets)) {
      return ErrorCode.UNSUPPORTED_VERSION;
    }
    String metadata = requested.committedMetadata();
    return metadata != null && metadata.length() > maxMetadataBytes
        ? ErrorCode.OFFSET_METADATA_TOO_LARGE
        : ErrorCode.NONE;
  }

  void fetch(
      RequestContext context,
      OffsetFetch.Request request,
      KafkaRequestResponder<OffsetFetch.Response> responder) {
    ClusterImage image = cluster.get();
    List<OffsetFetch.Response.Topic> topics = new ArrayList<>();
    Countdown pending =
        new Countdown(() ->
            responder.send(new OffsetFetch.Response(0, topics, ErrorCode.NONE.code(), List.of())));
    List<OffsetFetch.Request.Topic> requested =
        request.topics() == null ? List.of() : request.topics();
    if (rejectIfTooMany(
        requested.stream().mapToInt(topic -> topic.partitionIndexes().size()).sum(), responder)) {
      return;
    }
    for (OffsetFetch.Request.Topic topic : requested) {
      ErrorCode authorizationError =
          authorize(context, request.groupId(), topic.name(), KafkaAclOperation.DESCRIBE);
      OffsetFetch.Response.Partition[] found =
          new OffsetFetch.Response.Partition[topic.partitionIndexes().size()];
      for (int i = 0; i < found.length; i++) {
        int partition = topic.partitionIndexes().get(i);
        int resultIndex = i;
        found[i] =
            toPartitionResponse(
                partition,
                NO_OFFSET,
                authorizationError == ErrorCode.NONE
                    ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
                    : authorizationError);
        if (authorizationError == ErrorCode.NONE
            && LegacyZkOffsetStorage.isValidGroup(request.groupId())
            && (LegacyZkOffsetStorage.NONE.equals(offsets)
                || image.partition(topic.name(), partition) != null)) {
          pending.add();
          offsets.fetch(
              request.groupId(),
              new TopicPartition(topic.name(), partition),
              (error, offset) -> {
                if (error != ErrorCode.NONE || offset != NO_OFFSET) {
                  found[resultIndex] = toPartitionResponse(partition, offset, error);
                }
                pending.done();
              });
        }
      }
      topics.add(new OffsetFetch.Response.Topic(topic.name(), Arrays.asList(found)));
    }
    pending.done();
  }

  private static OffsetFetch.Response.Partition toPartitionResponse(
      int partition, long offset, ErrorCode error) {
    return new OffsetFetch.Response.Partition(partition, offset, -1, "", error.code());
  }

  /**
   * Runs a callback once all asynchronous operations have finished. The count starts at one, and
   * the caller decrements it after starting the last operation, so that the callback cannot run too
   * early.
   */
  private static final class Countdown {
    private final AtomicInteger pending = new AtomicInteger(1);
    private final Runnable onComplete;

    Countdown(Runnable onComplete) {
      this.onComplete = onComplete;
    }

    void add() {
      pending.incrementAndGet();
    }

    void done() {
      if (pending.decrementAndGet() == 0) {
        onComplete.run();
      }
    }
  }
}
