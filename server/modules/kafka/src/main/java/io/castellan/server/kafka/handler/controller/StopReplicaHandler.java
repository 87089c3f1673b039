package io.castellan.server.kafka.handler.controller;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.StopReplica;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Handles StopReplica: the controller tells this broker to stop replicas, and optionally to delete
 * them.
 *
 * <p>Versions 0 to 4. Version 1 adds the broker epoch (KIP-380). In version 3 each partition has
 * its own delete flag and a leader epoch that identifies stale requests.
 */
public final class StopReplicaHandler
    implements KafkaApiHandler<StopReplica.Request, StopReplica.Response> {
  private static final int ANY_LEADER_EPOCH = -1;

  /** A partition and the pending result of stopping it. */
  private record PartitionResult(TopicPartition partition, CompletionStage<ErrorCode> error) {
    StopReplica.Response.PartitionError toPartitionError() {
      return new StopReplica.Response.PartitionError(
          partition.topic(),
          partition.partition(),
          error.toCompletableFuture().getNow(ErrorCode.UNKNOWN_SERVER_ERROR).code());
    }
  }

  private final ControllerRequestContext controlPlane;

  public StopReplicaHandler(ControllerRequestContext controlPlane) {
    this.controlPlane = controlPlane;
  }

  @Override
  public void handle(
      RequestContext context,
      StopReplica.Request request,
      KafkaRequestResponder<StopReplica.Response> responder) {
    ErrorCode epochError =
        controlPlane.validateEpochs(request.controllerEpoch(), request.brokerEpoch());
    if (epochError != ErrorCode.NONE) {
      responder.send(new StopReplica.Response(epochError.code(), List.of()));
      return;
    }
    List<PartitionResult> outcomes = new ArrayList<>();
    boolean delete = request.deletePartitions();
    for (StopReplica.Request.PartitionV0 state : request.ungroupedPartitions()) {
      outcomes.add(stop(state.topicName(), state.partitionIndex(), ANY_LEADER_EPOCH, delete));
    }
    for (StopReplica.Request.TopicV1 topic : request.topics()) {
      for (int partition : topic.partitionIndexes()) {
        outcomes.add(stop(topic.name(), partition, ANY_LEADER_EPOCH, delete));
      }
    }
    for (StopReplica.Request.TopicState topic : request.topicStates()) {
      for (StopReplica.Request.PartitionState state : topic.partitionStates()) {
        outcomes.add(
            stop(
                topic.topicName(),
                state.partitionIndex(),
                state.leaderEpoch(),
                state.deletePartition()));
      }
    }
    CompletableFuture<?>[] all =
        outcomes.stream()
            .map(outcome -> outcome.error.toCompletableFuture())
            .toArray(CompletableFuture[]::new);
    CompletableFuture.allOf(all)
        .whenComplete((done, _) ->
            responder.send(
                new StopReplica.Response(
                    ErrorCode.NONE.code(),
                    outcomes.stream().map(PartitionResult::toPartitionError).toList())));
  }

  private PartitionResult stop(String topic, int partition, int leaderEpoch, boolean delete) {
    TopicPartition topicPartition = new TopicPartition(topic, partition);
    return new PartitionResult(
        topicPartition,
        controlPlane.replicaStateApplier().stopReplica(topicPartition, leaderEpoch, delete));
  }
}
