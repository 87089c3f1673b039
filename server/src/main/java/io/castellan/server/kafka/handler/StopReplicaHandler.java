package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.StopReplica;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.TopicPartition;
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
    implements Handler<StopReplica.Request, StopReplica.Response> {
  private static final int ANY_LEADER_EPOCH = -1;

  /** A partition and the pending result of stopping it. */
  private record Outcome(TopicPartition partition, CompletionStage<ErrorCode> error) {
    StopReplica.Response.PartitionError toAnswer() {
      return new StopReplica.Response.PartitionError(
          partition.topic(),
          partition.partition(),
          error.toCompletableFuture().getNow(ErrorCode.UNKNOWN_SERVER_ERROR).code());
    }
  }

  private final ControllerOrders orders;

  public StopReplicaHandler(ControllerOrders orders) {
    this.orders = orders;
  }

  @Override
  public void handle(
      RequestContext context, StopReplica.Request request, Answer<StopReplica.Response> answer) {
    ErrorCode refused = orders.judge(request.controllerEpoch(), request.brokerEpoch());
    if (refused != ErrorCode.NONE) {
      answer.send(new StopReplica.Response(refused.code(), List.of()));
      return;
    }
    List<Outcome> outcomes = new ArrayList<>();
    boolean delete = request.deletePartitions();
    for (StopReplica.Request.PartitionV0 one : request.ungroupedPartitions()) {
      outcomes.add(stop(one.topicName(), one.partitionIndex(), ANY_LEADER_EPOCH, delete));
    }
    for (StopReplica.Request.TopicV1 topic : request.topics()) {
      for (int partition : topic.partitionIndexes()) {
        outcomes.add(stop(topic.name(), partition, ANY_LEADER_EPOCH, delete));
      }
    }
    for (StopReplica.Request.TopicState topic : request.topicStates()) {
      for (StopReplica.Request.PartitionState one : topic.partitionStates()) {
        outcomes.add(
            stop(
                topic.topicName(), one.partitionIndex(), one.leaderEpoch(), one.deletePartition()));
      }
    }
    CompletableFuture<?>[] all =
        outcomes.stream()
            .map(outcome -> outcome.error.toCompletableFuture())
            .toArray(CompletableFuture[]::new);
    CompletableFuture.allOf(all)
        .whenComplete(
            (done, never) ->
                answer.send(
                    new StopReplica.Response(
                        ErrorCode.NONE.code(), outcomes.stream().map(Outcome::toAnswer).toList())));
  }

  private Outcome stop(String topic, int partition, int leaderEpoch, boolean delete) {
    TopicPartition topicPartition = new TopicPartition(topic, partition);
    return new Outcome(
        topicPartition, orders.host().stopReplica(topicPartition, leaderEpoch, delete));
  }
}
