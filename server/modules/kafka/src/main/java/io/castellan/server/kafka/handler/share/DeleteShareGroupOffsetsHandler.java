package io.castellan.server.kafka.handler.share;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.DeleteShareGroupOffsets;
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
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles DeleteShareGroupOffsets: deletes an empty share group's state for some topics, so that
 * the group initializes them again if it later consumes them (KIP-932).
 *
 * <p>Version 0.
 */
public final class DeleteShareGroupOffsetsHandler
    implements KafkaApiHandler<DeleteShareGroupOffsets.Request, DeleteShareGroupOffsets.Response> {
  private static final Logger log = LoggerFactory.getLogger(DeleteShareGroupOffsetsHandler.class);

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
  public DeleteShareGroupOffsetsHandler(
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
      DeleteShareGroupOffsets.Request request,
      KafkaRequestResponder<DeleteShareGroupOffsets.Response> responder) {
    String groupId = request.groupId();
    if (!context.authorizeGroup(KafkaAclOperation.DELETE, groupId)) {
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
      DeleteShareGroupOffsets.Request request,
      ShareCoordinatorWait wait,
      KafkaRequestResponder<DeleteShareGroupOffsets.Response> responder) {
    String groupId = request.groupId();
    ClusterImage image = cluster.get();
    Map<String, Uuid> ids = new HashMap<>();
    for (DeleteShareGroupOffsets.Request.Topic topic : request.topics()) {
      TopicImage existing = image.topic(topic.topicName());
      if (existing != null && context.authorizeTopic(KafkaAclOperation.READ, topic.topicName())) {
        ids.put(topic.topicName(), existing.id());
      }
    }
    Consumer<List<ErrorCode>> onProbed =
        errors -> {
          if (errors.stream().noneMatch(ShareStatePersister::isUnavailable)) {
            removeTopics(context, request, ids, responder);
          } else if (!wait.retry(() -> attempt(context, request, wait, responder))) {
            responder.send(
                errorResponse(ErrorCode.COORDINATOR_NOT_AVAILABLE, ShareCoordinatorWait.TIMED_OUT));
          }
        };
    groups.submit(
        groupId,
        false,
        (group, nowMs, out) ->
            out.respond(
                keys -> probe(keys, onProbed), keys(groupId, ids, group.initializedPartitions())),
        (error, message) -> responder.send(errorResponse(error, message)));
  }

  /**
   * Checks that the share coordinators respond. A deletion itself is never repeated, because a new
   * member may have initialized the partition again.
   */
  private void probe(List<SharePartitionKey> keys, Consumer<List<ErrorCode>> done) {
    var outcomes = new OrderedAsyncResultCollector<>(keys.size(), done);
    for (int i = 0; i < keys.size(); i++) {
      int index = i;
      store.summary(keys.get(i), (error, summary) -> outcomes.set(index, error));
    }
  }

  private void removeTopics(
      RequestContext context,
      DeleteShareGroupOffsets.Request request,
      Map<String, Uuid> ids,
      KafkaRequestResponder<DeleteShareGroupOffsets.Response> responder) {
    String groupId = request.groupId();
    groups.submit(
        groupId,
        false,
        (group, nowMs, out) -> {
          Map<Uuid, Set<Integer>> initialized = group.initializedPartitions();
          group.removeTopicMetadata(
              Set.copyOf(ids.values()),
              error -> {
                if (error == ErrorCode.NONE) {
                  delete(context, request, ids, initialized, responder);
                } else {
                  responder.send(errorResponse(error, null));
                }
              },
              nowMs,
              out);
        },
        (error, message) -> responder.send(errorResponse(error, message)));
  }

  private void delete(
      RequestContext context,
      DeleteShareGroupOffsets.Request request,
      Map<String, Uuid> ids,
      Map<Uuid, Set<Integer>> initialized,
      KafkaRequestResponder<DeleteShareGroupOffsets.Response> responder) {
    List<SharePartitionKey> keys = keys(request.groupId(), ids, initialized);
    if (!keys.isEmpty()) {
      log.info(
          "Deleting share group offsets on a DeleteShareGroupOffsets request group={} partitions={}"
              + " topics={}",
          request.groupId(),
          keys.size(),
          ids.keySet());
    }
    OrderedAsyncResultCollector<ErrorCode> outcomes =
        new OrderedAsyncResultCollector<>(
            keys.size(), errors -> responder.send(response(context, request, ids, initialized)));
    for (int i = 0; i < keys.size(); i++) {
      int resultIndex = i;
      // Ignore a failure to delete the share state, because leftover state is overwritten when the
      // group initializes the partition again.
      store.delete(keys.get(i), error -> outcomes.set(resultIndex, error));
    }
  }

  private static List<SharePartitionKey> keys(
      String groupId, Map<String, Uuid> ids, Map<Uuid, Set<Integer>> initialized) {
    List<SharePartitionKey> keys = new ArrayList<>();
    for (Uuid topicId : ids.values()) {
      for (int partition : initialized.getOrDefault(topicId, Set.of())) {
        keys.add(new SharePartitionKey(groupId, topicId, partition));
      }
    }
    return keys;
  }

  private static DeleteShareGroupOffsets.Response response(
      RequestContext context,
      DeleteShareGroupOffsets.Request request,
      Map<String, Uuid> ids,
      Map<Uuid, Set<Integer>> initialized) {
    List<DeleteShareGroupOffsets.Response.Topic> topics = new ArrayList<>();
    for (DeleteShareGroupOffsets.Request.Topic topic : request.topics()) {
      String name = topic.topicName();
      Uuid id = ids.getOrDefault(name, Uuid.ZERO);
      ErrorCode error =
          !context.authorizeTopic(KafkaAclOperation.READ, name)
              ? ErrorCode.TOPIC_AUTHORIZATION_FAILED
              : initialized.containsKey(id) ? ErrorCode.NONE : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
      topics.add(
          new DeleteShareGroupOffsets.Response.Topic(
              name,
              id,
              error.code(),
              error == ErrorCode.UNKNOWN_TOPIC_OR_PARTITION && ids.containsKey(name)
                  ? "There is no offset information to delete."
                  : null));
    }
    return new DeleteShareGroupOffsets.Response(0, ErrorCode.NONE.code(), null, topics);
  }

  private static DeleteShareGroupOffsets.Response errorResponse(
      ErrorCode error, @Nullable String message) {
    return new DeleteShareGroupOffsets.Response(0, error.code(), message, List.of());
  }
}
