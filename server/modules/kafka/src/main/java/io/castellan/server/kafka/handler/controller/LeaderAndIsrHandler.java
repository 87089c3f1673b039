package io.castellan.server.kafka.handler.controller;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.LeaderAndIsr;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Handles LeaderAndIsr: the controller tells this broker which partitions it leads and which it
 * follows.
 *
 * <p>Versions 0 to 7. Version 2 adds the broker epoch (KIP-380) and groups partitions by topic.
 * Version 3 adds the adding and removing replicas of a reassignment, version 5 topic IDs, and
 * version 6 the leader recovery state. A partition state that is not newer than the current one is
 * ignored and gets {@code STALE_CONTROLLER_EPOCH}.
 */
public final class LeaderAndIsrHandler
    implements KafkaApiHandler<LeaderAndIsr.Request, LeaderAndIsr.Response> {
  /**
   * The first version with the {@code isNew} flag. In version 0, leader epoch 0 marks a new
   * partition.
   */
  private static final int FIRST_WITH_IS_NEW = 1;

  /** The first LeaderAndIsr version whose response identifies topics by ID. */
  private static final int FIRST_WITH_TOPIC_IDS = 5;

  /** A partition and the pending result of applying its state. */
  private record PartitionResult(
      TopicPartition partition, Uuid topicId, CompletionStage<ErrorCode> error) {
    LeaderAndIsr.Response.PartitionError toPartitionError() {
      return new LeaderAndIsr.Response.PartitionError(
          partition.topic(),
          partition.partition(),
          error.toCompletableFuture().getNow(ErrorCode.UNKNOWN_SERVER_ERROR).code());
    }
  }

  private final ControllerRequestContext controlPlane;

  public LeaderAndIsrHandler(ControllerRequestContext controlPlane) {
    this.controlPlane = controlPlane;
  }

  @Override
  public void handle(
      RequestContext context,
      LeaderAndIsr.Request request,
      KafkaRequestResponder<LeaderAndIsr.Response> responder) {
    ErrorCode epochError =
        controlPlane.validateEpochs(request.controllerEpoch(), request.brokerEpoch());
    if (epochError != ErrorCode.NONE) {
      responder.send(new LeaderAndIsr.Response(epochError.code(), List.of(), List.of()));
      return;
    }
    List<LeaderAndIsr.Request.TopicState> topics = topics(request);
    controlPlane.loadTopicConfigs(
        topics.stream().map(LeaderAndIsr.Request.TopicState::topicName).toList(),
        () -> {
          // Check the epochs again, because a newer controller may have stopped these replicas
          // while the topic configs were loading.
          ErrorCode recheckError =
              controlPlane.validateEpochs(request.controllerEpoch(), request.brokerEpoch());
          if (recheckError == ErrorCode.NONE) {
            applyStates(topics, context.version(), responder);
          } else {
            responder.send(new LeaderAndIsr.Response(recheckError.code(), List.of(), List.of()));
          }
        });
  }

  /**
   * Returns the partition states grouped by topic; before version 2 the request has a flat list.
   */
  private static List<LeaderAndIsr.Request.TopicState> topics(LeaderAndIsr.Request request) {
    if (request.ungroupedPartitionStates().isEmpty()) {
      return request.topicStates();
    }
    Map<String, List<LeaderAndIsr.Request.PartitionState>> byTopic = new LinkedHashMap<>();
    for (LeaderAndIsr.Request.PartitionState state : request.ungroupedPartitionStates()) {
      byTopic.computeIfAbsent(state.topicName(), topic -> new ArrayList<>()).add(state);
    }
    List<LeaderAndIsr.Request.TopicState> topics = new ArrayList<>(byTopic.size());
    byTopic.forEach((topic, states) ->
        topics.add(new LeaderAndIsr.Request.TopicState(topic, Uuid.ZERO, states)));
    return topics;
  }

  private void applyStates(
      List<LeaderAndIsr.Request.TopicState> topics,
      int version,
      KafkaRequestResponder<LeaderAndIsr.Response> responder) {
    List<PartitionResult> outcomes = new ArrayList<>();
    for (LeaderAndIsr.Request.TopicState topic : topics) {
      Map<String, String> config = controlPlane.image().topicConfig(topic.topicName());
      for (LeaderAndIsr.Request.PartitionState state : topic.partitionStates()) {
        TopicPartition partition = new TopicPartition(topic.topicName(), state.partitionIndex());
        outcomes.add(
            new PartitionResult(
                partition,
                topic.topicId(),
                controlPlane
                    .replicaStateApplier()
                    .becomeLeaderOrFollower(
                        new io.castellan.server.kafka.partition.LeaderAndIsrPartitionState(
                            partition,
                            topic.topicId(),
                            state.leader(),
                            state.leaderEpoch(),
                            state.isr(),
                            state.replicas(),
                            state.partitionEpoch(),
                            version < FIRST_WITH_IS_NEW ? state.leaderEpoch() == 0 : state.isNew(),
                            config,
                            state.addingReplicas(),
                            state.removingReplicas()))));
      }
    }
    CompletableFuture<?>[] all =
        outcomes.stream()
            .map(outcome -> outcome.error.toCompletableFuture())
            .toArray(CompletableFuture[]::new);
    CompletableFuture.allOf(all)
        .whenComplete((done, _) -> {
          controlPlane.onLeaderAndIsrApplied();
          responder.send(version >= FIRST_WITH_TOPIC_IDS ? byTopicId(outcomes) : byName(outcomes));
        });
  }

  private static LeaderAndIsr.Response byName(List<PartitionResult> outcomes) {
    return new LeaderAndIsr.Response(
        ErrorCode.NONE.code(),
        outcomes.stream().map(PartitionResult::toPartitionError).toList(),
        List.of());
  }

  private static LeaderAndIsr.Response byTopicId(List<PartitionResult> outcomes) {
    Map<Uuid, List<LeaderAndIsr.Response.PartitionError>> errors = new LinkedHashMap<>();
    for (PartitionResult outcome : outcomes) {
      errors
          .computeIfAbsent(outcome.topicId, id -> new ArrayList<>())
          .add(outcome.toPartitionError());
    }
    List<LeaderAndIsr.Response.TopicError> topics = new ArrayList<>(errors.size());
    errors.forEach((id, partitionErrors) ->
        topics.add(new LeaderAndIsr.Response.TopicError(id, partitionErrors)));
    return new LeaderAndIsr.Response(ErrorCode.NONE.code(), List.of(), topics);
  }
}
