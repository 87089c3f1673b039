package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.DeleteShareGroupOffsets;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.cluster.TopicImage;
import io.castellan.server.kafka.group.GroupShard;
import io.castellan.server.kafka.shard.KeyedShards;
import io.castellan.server.kafka.share.ShareKey;
import io.castellan.server.kafka.sharehost.StateStore;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles DeleteShareGroupOffsets: deletes an empty share group's state for some topics, so that it
 * starts again if it later consumes them (KIP-932).
 *
 * <p>Version 0.
 */
public final class DeleteShareGroupOffsetsHandler
    implements Handler<DeleteShareGroupOffsets.Request, DeleteShareGroupOffsets.Response> {
  private static final Logger log = LoggerFactory.getLogger(DeleteShareGroupOffsetsHandler.class);

  private final ShareGroups groups;
  private final Supplier<ClusterImage> cluster;
  private final StateStore store;

  /**
   * Creates the handler.
   *
   * @param shards this broker's group coordinator shards
   * @param cluster supplies the current cluster image
   * @param store holds the groups' offsets
   */
  public DeleteShareGroupOffsetsHandler(
      KeyedShards<GroupShard> shards, Supplier<ClusterImage> cluster, StateStore store) {
    this.groups = new ShareGroups(shards);
    this.cluster = cluster;
    this.store = store;
  }

  @Override
  public void handle(
      RequestContext context,
      DeleteShareGroupOffsets.Request request,
      Answer<DeleteShareGroupOffsets.Response> answer) {
    String groupId = request.groupId();
    if (!context.mayWithGroup(Operation.DELETE, groupId)) {
      answer.send(failed(groupId, ErrorCode.GROUP_AUTHORIZATION_FAILED));
      return;
    }
    ClusterImage image = cluster.get();
    Map<String, Uuid> ids = new HashMap<>();
    for (DeleteShareGroupOffsets.Request.Topic topic : request.topics()) {
      TopicImage known = image.topic(topic.topicName());
      if (known != null && context.mayWithTopic(Operation.READ, topic.topicName())) {
        ids.put(topic.topicName(), known.id());
      }
    }
    groups.ask(
        groupId,
        false,
        (group, nowMs, out) -> {
          Map<Uuid, Set<Integer>> begun = group.begun();
          group.forget(
              Set.copyOf(ids.values()),
              error -> {
                if (error == ErrorCode.NONE) {
                  delete(context, request, ids, begun, answer);
                } else {
                  answer.send(failed(groupId, error));
                }
              },
              nowMs,
              out);
        },
        error -> answer.send(failed(groupId, error)));
  }

  private void delete(
      RequestContext context,
      DeleteShareGroupOffsets.Request request,
      Map<String, Uuid> ids,
      Map<Uuid, Set<Integer>> begun,
      Answer<DeleteShareGroupOffsets.Response> answer) {
    List<ShareKey> keys = new ArrayList<>();
    for (Uuid topicId : ids.values()) {
      begun
          .getOrDefault(topicId, Set.of())
          .forEach(number -> keys.add(new ShareKey(request.groupId(), topicId, number)));
    }
    if (!keys.isEmpty()) {
      log.info(
          "Deleting share group offsets on a DeleteShareGroupOffsets request group={} partitions={}"
              + " topics={}",
          request.groupId(),
          keys.size(),
          ids.keySet());
    }
    Outcomes<ErrorCode> outcomes =
        new Outcomes<>(keys.size(), errors -> answer.send(response(context, request, ids, begun)));
    for (int i = 0; i < keys.size(); i++) {
      int part = i;
      // Errors are ignored: leftover state is overwritten when the group initializes the partition
      // again.
      store.delete(keys.get(i), error -> outcomes.set(part, error));
    }
  }

  private static DeleteShareGroupOffsets.Response response(
      RequestContext context,
      DeleteShareGroupOffsets.Request request,
      Map<String, Uuid> ids,
      Map<Uuid, Set<Integer>> begun) {
    List<DeleteShareGroupOffsets.Response.Topic> topics = new ArrayList<>();
    for (DeleteShareGroupOffsets.Request.Topic topic : request.topics()) {
      String name = topic.topicName();
      Uuid id = ids.getOrDefault(name, Uuid.ZERO);
      ErrorCode error =
          !context.mayWithTopic(Operation.READ, name)
              ? ErrorCode.TOPIC_AUTHORIZATION_FAILED
              : begun.containsKey(id) ? ErrorCode.NONE : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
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

  private static DeleteShareGroupOffsets.Response failed(String groupId, ErrorCode error) {
    return new DeleteShareGroupOffsets.Response(
        0, error.code(), ShareGroupErrors.text(groupId, error), List.of());
  }
}
