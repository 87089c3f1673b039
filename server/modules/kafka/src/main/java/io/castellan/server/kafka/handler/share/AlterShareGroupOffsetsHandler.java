package io.castellan.server.kafka.handler.share;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.AlterShareGroupOffsets;
import io.castellan.server.kafka.coordinator.CoordinatorRouter;
import io.castellan.server.kafka.group.GroupCoordinatorShard;
import io.castellan.server.kafka.group.share.ShareGroup;
import io.castellan.server.kafka.handler.OrderedAsyncResultCollector;
import io.castellan.server.kafka.handler.group.GroupRouter;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.metadata.TopicImage;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.kafka.share.partition.SharePartitionKey;
import io.castellan.server.kafka.share.runtime.ShareStatePersister;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Handles AlterShareGroupOffsets: sets the start offsets of an empty share group (KIP-932). A group
 * that does not exist is created.
 *
 * <p>Version 0.
 */
public final class AlterShareGroupOffsetsHandler
    implements KafkaApiHandler<AlterShareGroupOffsets.Request, AlterShareGroupOffsets.Response> {
  /** Errors that go away once the share state topic is created or its new leader has loaded it. */
  private static final Set<ErrorCode> RETRIABLE_ERRORS =
      Set.of(
          ErrorCode.COORDINATOR_NOT_AVAILABLE,
          ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
          ErrorCode.NOT_COORDINATOR);

  private final GroupRouter<ShareGroup> groups;
  private final Supplier<ClusterImage> cluster;
  private final ShareStatePersister store;

  /**
   * Creates the handler.
   *
   * @param shards this broker's group coordinator shards
   * @param cluster supplies the current cluster image
   * @param store holds the groups' offsets
   */
  public AlterShareGroupOffsetsHandler(
      CoordinatorRouter<GroupCoordinatorShard> shards,
      Supplier<ClusterImage> cluster,
      ShareStatePersister store) {
    this.groups = GroupRouter.ofShareGroups(shards);
    this.cluster = cluster;
    this.store = store;
  }

  @Override
  public void handle(
      RequestContext context,
      AlterShareGroupOffsets.Request request,
      KafkaRequestResponder<AlterShareGroupOffsets.Response> responder) {
    String groupId = request.groupId();
    if (!context.authorizeGroup(KafkaAclOperation.READ, groupId)) {
      responder.send(errorResponse(groupId, ErrorCode.GROUP_AUTHORIZATION_FAILED));
      return;
    }
    if (groupId.isEmpty()) {
      responder.send(errorResponse(groupId, ErrorCode.INVALID_GROUP_ID));
      return;
    }
    groups.submitOrCreate(
        groupId,
        (group, nowMs, out) ->
            group.bumpStateEpoch(
                (error, epoch) -> {
                  if (error == ErrorCode.NONE) {
                    alter(context, request, epoch, responder);
                  } else {
                    responder.send(errorResponse(groupId, error));
                  }
                },
                nowMs,
                out),
        (error, isOtherType) -> responder.send(errorResponse(groupId, error)));
  }

  private void alter(
      RequestContext context,
      AlterShareGroupOffsets.Request request,
      int stateEpoch,
      KafkaRequestResponder<AlterShareGroupOffsets.Response> responder) {
    List<AlterShareGroupOffsets.Request.Topic> topics = request.topics();
    OrderedAsyncResultCollector<AlterShareGroupOffsets.Response.Topic> outcomes =
        new OrderedAsyncResultCollector<>(
            topics.size(), all -> responder.send(response(request.groupId(), all)));
    for (int i = 0; i < topics.size(); i++) {
      int index = i;
      AlterShareGroupOffsets.Request.Topic topic = topics.get(i);
      TopicImage topicImage = cluster.get().topic(topic.topicName());
      if (!context.authorizeTopic(KafkaAclOperation.READ, topic.topicName())) {
        outcomes.set(index, topicError(topic, Uuid.ZERO, ErrorCode.TOPIC_AUTHORIZATION_FAILED));
      } else if (topicImage == null) {
        outcomes.set(index, topicError(topic, Uuid.ZERO, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION));
      } else {
        alter(
            request.groupId(),
            topic,
            topicImage,
            stateEpoch,
            altered -> outcomes.set(index, altered));
      }
    }
  }

  private void alter(
      String groupId,
      AlterShareGroupOffsets.Request.Topic topic,
      TopicImage topicImage,
      int stateEpoch,
      Consumer<AlterShareGroupOffsets.Response.Topic> responder) {
    List<AlterShareGroupOffsets.Request.Partition> partitions = topic.partitions();
    OrderedAsyncResultCollector<ErrorCode> outcomes =
        new OrderedAsyncResultCollector<>(
            partitions.size(),
            errors ->
                markInitialized(groupId, topic, topicImage.id(), List.copyOf(errors), responder));
    for (int i = 0; i < partitions.size(); i++) {
      int index = i;
      AlterShareGroupOffsets.Request.Partition partition = partitions.get(i);
      if (topicImage.partition(partition.partitionIndex()) == null) {
        outcomes.set(index, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
      } else {
        store.initialize(
            new SharePartitionKey(groupId, topicImage.id(), partition.partitionIndex()),
            stateEpoch,
            partition.startOffset(),
            error -> outcomes.set(index, error));
      }
    }
  }

  /**
   * Records in the share group's metadata that the start offsets of these partitions are set.
   * Otherwise the group would reset those offsets when it first consumes the partitions.
   */
  private void markInitialized(
      String groupId,
      AlterShareGroupOffsets.Request.Topic topic,
      Uuid topicId,
      List<ErrorCode> errors,
      Consumer<AlterShareGroupOffsets.Response.Topic> responder) {
    Set<Integer> altered = new TreeSet<>();
    List<AlterShareGroupOffsets.Response.Partition> partitions = new ArrayList<>();
    for (int i = 0; i < errors.size(); i++) {
      int partitionIndex = topic.partitions().get(i).partitionIndex();
      if (errors.get(i) == ErrorCode.NONE) {
        altered.add(partitionIndex);
      }
      partitions.add(partition(partitionIndex, errors.get(i)));
    }
    AlterShareGroupOffsets.Response.Topic topicResult =
        new AlterShareGroupOffsets.Response.Topic(topic.topicName(), topicId, partitions);
    groups.submit(
        groupId,
        false,
        (group, nowMs, out) ->
            group.markInitialized(
                topicId,
                topic.topicName(),
                altered,
                error ->
                    responder.accept(
                        error == ErrorCode.NONE ? topicResult : topicError(topic, topicId, error)),
                nowMs,
                out),
        (error, isOtherType) -> responder.accept(topicError(topic, topicId, error)));
  }

  private static AlterShareGroupOffsets.Response.Topic topicError(
      AlterShareGroupOffsets.Request.Topic topic, Uuid topicId, ErrorCode error) {
    return new AlterShareGroupOffsets.Response.Topic(
        topic.topicName(),
        topicId,
        topic.partitions().stream()
            .map(partition -> partition(partition.partitionIndex(), error))
            .toList());
  }

  private static AlterShareGroupOffsets.Response.Partition partition(
      int partitionIndex, ErrorCode error) {
    return new AlterShareGroupOffsets.Response.Partition(partitionIndex, error.code(), null);
  }

  /**
   * Builds the response. If any partition has a retriable error, the whole request fails with
   * COORDINATOR_LOAD_IN_PROGRESS, because clients retry only on top-level errors.
   */
  private static AlterShareGroupOffsets.Response response(
      String groupId, List<AlterShareGroupOffsets.Response.Topic> topics) {
    boolean retriable =
        topics.stream()
            .flatMap(topic -> topic.partitions().stream())
            .anyMatch(
                partition -> RETRIABLE_ERRORS.contains(ErrorCode.forCode(partition.errorCode())));
    return retriable
        ? errorResponse(groupId, ErrorCode.COORDINATOR_LOAD_IN_PROGRESS)
        : new AlterShareGroupOffsets.Response(0, ErrorCode.NONE.code(), null, topics);
  }

  private static AlterShareGroupOffsets.Response errorResponse(String groupId, ErrorCode error) {
    return new AlterShareGroupOffsets.Response(
        0, error.code(), GroupRouter.message(groupId, error), List.of());
  }
}
