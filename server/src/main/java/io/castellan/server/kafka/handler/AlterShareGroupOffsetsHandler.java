package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.AlterShareGroupOffsets;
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
    implements Handler<AlterShareGroupOffsets.Request, AlterShareGroupOffsets.Response> {
  /** Errors that go away once the share state topic is created or its new leader has loaded it. */
  private static final Set<ErrorCode> PASSING =
      Set.of(
          ErrorCode.COORDINATOR_NOT_AVAILABLE,
          ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
          ErrorCode.NOT_COORDINATOR);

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
  public AlterShareGroupOffsetsHandler(
      KeyedShards<GroupShard> shards, Supplier<ClusterImage> cluster, StateStore store) {
    this.groups = new ShareGroups(shards);
    this.cluster = cluster;
    this.store = store;
  }

  @Override
  public void handle(
      RequestContext context,
      AlterShareGroupOffsets.Request request,
      Answer<AlterShareGroupOffsets.Response> answer) {
    String groupId = request.groupId();
    if (!context.mayWithGroup(Operation.READ, groupId)) {
      answer.send(failed(groupId, ErrorCode.GROUP_AUTHORIZATION_FAILED));
      return;
    }
    if (groupId.isEmpty()) {
      answer.send(failed(groupId, ErrorCode.INVALID_GROUP_ID));
      return;
    }
    groups.askOrMake(
        groupId,
        (group, nowMs, out) ->
            group.renew(
                (error, epoch) -> {
                  if (error == ErrorCode.NONE) {
                    alter(context, request, epoch, answer);
                  } else {
                    answer.send(failed(groupId, error));
                  }
                },
                nowMs,
                out),
        error -> answer.send(failed(groupId, error)));
  }

  private void alter(
      RequestContext context,
      AlterShareGroupOffsets.Request request,
      int stateEpoch,
      Answer<AlterShareGroupOffsets.Response> answer) {
    List<AlterShareGroupOffsets.Request.Topic> topics = request.topics();
    Outcomes<AlterShareGroupOffsets.Response.Topic> outcomes =
        new Outcomes<>(topics.size(), all -> answer.send(response(request.groupId(), all)));
    for (int i = 0; i < topics.size(); i++) {
      int part = i;
      AlterShareGroupOffsets.Request.Topic topic = topics.get(i);
      TopicImage known = cluster.get().topic(topic.topicName());
      if (!context.mayWithTopic(Operation.READ, topic.topicName())) {
        outcomes.set(part, all(topic, Uuid.ZERO, ErrorCode.TOPIC_AUTHORIZATION_FAILED));
      } else if (known == null) {
        outcomes.set(part, all(topic, Uuid.ZERO, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION));
      } else {
        alter(request.groupId(), topic, known, stateEpoch, altered -> outcomes.set(part, altered));
      }
    }
  }

  private void alter(
      String groupId,
      AlterShareGroupOffsets.Request.Topic topic,
      TopicImage known,
      int stateEpoch,
      Consumer<AlterShareGroupOffsets.Response.Topic> answer) {
    List<AlterShareGroupOffsets.Request.Partition> partitions = topic.partitions();
    Outcomes<ErrorCode> outcomes =
        new Outcomes<>(
            partitions.size(),
            errors -> remember(groupId, topic, known.id(), List.copyOf(errors), answer));
    for (int i = 0; i < partitions.size(); i++) {
      int part = i;
      AlterShareGroupOffsets.Request.Partition partition = partitions.get(i);
      if (known.partition(partition.partitionIndex()) == null) {
        outcomes.set(part, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
      } else {
        store.initialize(
            new ShareKey(groupId, known.id(), partition.partitionIndex()),
            stateEpoch,
            partition.startOffset(),
            error -> outcomes.set(part, error));
      }
    }
  }

  /**
   * Records in the group that the partitions are initialized, so that it does not initialize them
   * again when it first consumes them.
   */
  private void remember(
      String groupId,
      AlterShareGroupOffsets.Request.Topic topic,
      Uuid topicId,
      List<ErrorCode> errors,
      Consumer<AlterShareGroupOffsets.Response.Topic> answer) {
    Set<Integer> altered = new TreeSet<>();
    List<AlterShareGroupOffsets.Response.Partition> partitions = new ArrayList<>();
    for (int i = 0; i < errors.size(); i++) {
      int number = topic.partitions().get(i).partitionIndex();
      if (errors.get(i) == ErrorCode.NONE) {
        altered.add(number);
      }
      partitions.add(partition(number, errors.get(i)));
    }
    AlterShareGroupOffsets.Response.Topic done =
        new AlterShareGroupOffsets.Response.Topic(topic.topicName(), topicId, partitions);
    groups.ask(
        groupId,
        false,
        (group, nowMs, out) ->
            group.remember(
                topicId,
                topic.topicName(),
                altered,
                error -> answer.accept(error == ErrorCode.NONE ? done : all(topic, topicId, error)),
                nowMs,
                out),
        error -> answer.accept(all(topic, topicId, error)));
  }

  private static AlterShareGroupOffsets.Response.Topic all(
      AlterShareGroupOffsets.Request.Topic topic, Uuid topicId, ErrorCode error) {
    return new AlterShareGroupOffsets.Response.Topic(
        topic.topicName(),
        topicId,
        topic.partitions().stream()
            .map(partition -> partition(partition.partitionIndex(), error))
            .toList());
  }

  private static AlterShareGroupOffsets.Response.Partition partition(int number, ErrorCode error) {
    return new AlterShareGroupOffsets.Response.Partition(number, error.code(), null);
  }

  /**
   * Builds the response. A retriable partition error becomes a top-level error, because clients
   * retry only on those.
   */
  private static AlterShareGroupOffsets.Response response(
      String groupId, List<AlterShareGroupOffsets.Response.Topic> topics) {
    boolean again =
        topics.stream()
            .flatMap(topic -> topic.partitions().stream())
            .anyMatch(partition -> PASSING.contains(ErrorCode.forCode(partition.errorCode())));
    return again
        ? failed(groupId, ErrorCode.COORDINATOR_LOAD_IN_PROGRESS)
        : new AlterShareGroupOffsets.Response(0, ErrorCode.NONE.code(), null, topics);
  }

  private static AlterShareGroupOffsets.Response failed(String groupId, ErrorCode error) {
    return new AlterShareGroupOffsets.Response(
        0, error.code(), ShareGroupErrors.text(groupId, error), List.of());
  }
}
