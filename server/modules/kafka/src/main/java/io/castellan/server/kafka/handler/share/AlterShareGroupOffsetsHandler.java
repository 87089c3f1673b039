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
import org.jspecify.annotations.Nullable;

/**
 * Handles AlterShareGroupOffsets: sets the start offsets of an empty share group (KIP-932). A group
 * that does not exist is created.
 *
 * <p>Version 0.
 */
public final class AlterShareGroupOffsetsHandler
    implements KafkaApiHandler<AlterShareGroupOffsets.Request, AlterShareGroupOffsets.Response> {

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
      responder.send(errorResponse(ErrorCode.GROUP_AUTHORIZATION_FAILED, null));
      return;
    }
    if (groupId.isEmpty()) {
      responder.send(errorResponse(ErrorCode.INVALID_GROUP_ID, null));
      return;
    }
    attempt(context, request, new ShareCoordinatorWait(context), responder);
  }

  private void attempt(
      RequestContext context,
      AlterShareGroupOffsets.Request request,
      ShareCoordinatorWait wait,
      KafkaRequestResponder<AlterShareGroupOffsets.Response> responder) {
    String groupId = request.groupId();
    Consumer<List<AlterShareGroupOffsets.Response.Topic>> onAltered =
        topics -> {
          if (!isUnavailable(topics)) {
            responder.send(
                new AlterShareGroupOffsets.Response(0, ErrorCode.NONE.code(), null, topics));
          } else if (!wait.retry(() -> attempt(context, request, wait, responder))) {
            // Clients retry only on a top-level error.
            responder.send(
                errorResponse(ErrorCode.COORDINATOR_NOT_AVAILABLE, ShareCoordinatorWait.TIMED_OUT));
          }
        };
    groups.submitOrCreate(
        groupId,
        (group, nowMs, out) ->
            group.bumpStateEpoch(
                (error, epoch) -> {
                  if (error == ErrorCode.NONE) {
                    alter(context, request, epoch, onAltered);
                  } else {
                    responder.send(errorResponse(error, null));
                  }
                },
                nowMs,
                out),
        (error, message) -> responder.send(errorResponse(error, message)));
  }

  private void alter(
      RequestContext context,
      AlterShareGroupOffsets.Request request,
      int stateEpoch,
      Consumer<List<AlterShareGroupOffsets.Response.Topic>> onAltered) {
    List<AlterShareGroupOffsets.Request.Topic> topics = request.topics();
    OrderedAsyncResultCollector<AlterShareGroupOffsets.Response.Topic> outcomes =
        new OrderedAsyncResultCollector<>(topics.size(), onAltered);
    for (int i = 0; i < topics.size(); i++) {
      int index = i;
      AlterShareGroupOffsets.Request.Topic topic = topics.get(i);
      TopicImage topicImage = cluster.get().topic(topic.topicName());
      if (!context.authorizeTopic(KafkaAclOperation.READ, topic.topicName())) {
        outcomes.set(index, topicError(topic, Uuid.ZERO, ErrorCode.TOPIC_AUTHORIZATION_FAILED));
      } else if (topicImage == null) {
        outcomes.set(index, topicError(topic, Uuid.ZERO, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION));
      } else if (context.isFencedFrom(cluster.get().topicConfig(topic.topicName()))) {
        outcomes.set(index, topicError(topic, topicImage.id(), ErrorCode.POLICY_VIOLATION));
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
    if (altered.isEmpty()) {
      // Listing the topic would make its partitions count as added ones, which start at offset 0.
      responder.accept(topicResult);
      return;
    }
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
        (error, message) -> responder.accept(topicError(topic, topicId, error)));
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
    String message =
        switch (error) {
          case INVALID_REPLICATION_FACTOR ->
              "Cannot create __share_group_state. Start more brokers, or lower"
                  + " share.coordinator.state.topic.replication.factor and"
                  + " share.coordinator.state.topic.min.isr.";
          case POLICY_VIOLATION -> "The share coordinator has no room for more state in its heap.";
          default -> null;
        };
    return new AlterShareGroupOffsets.Response.Partition(partitionIndex, error.code(), message);
  }

  private static boolean isUnavailable(List<AlterShareGroupOffsets.Response.Topic> topics) {
    return topics.stream()
        .flatMap(topic -> topic.partitions().stream())
        .map(partition -> ErrorCode.forCode(partition.errorCode()))
        .anyMatch(ShareStatePersister::isUnavailable);
  }

  private static AlterShareGroupOffsets.Response errorResponse(
      ErrorCode error, @Nullable String message) {
    return new AlterShareGroupOffsets.Response(0, error.code(), message, List.of());
  }
}
