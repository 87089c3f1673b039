package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.AlterPartitionReassignments;
import io.castellan.kafka.protocol.message.AlterPartitionReassignments.Request.ReassignablePartition;
import io.castellan.kafka.protocol.message.AlterPartitionReassignments.Request.ReassignableTopic;
import io.castellan.kafka.protocol.message.AlterPartitionReassignments.Response.ReassignablePartitionResponse;
import io.castellan.kafka.protocol.message.AlterPartitionReassignments.Response.ReassignableTopicResponse;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.TopicPartition;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.admin.AdminError;
import io.castellan.server.kafka.cluster.Objection;
import io.castellan.server.kafka.controller.ControllerClient;
import io.castellan.server.kafka.controller.ControllerDesk;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Handles AlterPartitionReassignments: starts or cancels partition reassignments (KIP-455). The
 * response is sent once they have started.
 *
 * <p>Versions 0 and 1. Version 1 adds {@code AllowReplicationFactorChange}.
 */
public final class AlterPartitionReassignmentsHandler
    implements Handler<AlterPartitionReassignments.Request, AlterPartitionReassignments.Response> {
  private final ControllerClient controllerClient;

  public AlterPartitionReassignmentsHandler(ControllerClient controllerClient) {
    this.controllerClient = controllerClient;
  }

  @Override
  public void handle(
      RequestContext context,
      AlterPartitionReassignments.Request request,
      Answer<AlterPartitionReassignments.Response> answer) {
    if (!context.mayInCluster(Operation.ALTER)) {
      answer.send(failed(ErrorCode.CLUSTER_AUTHORIZATION_FAILED, "Cluster authorization failed."));
      return;
    }
    List<ReassignableTopic> merged =
        MergedPartitions.lastWins(
            request.topics(),
            ReassignableTopic::name,
            ReassignableTopic::partitions,
            ReassignablePartition::partitionIndex,
            ReassignableTopic::new);
    controllerClient.askController(
        desk -> {
          if (desk == null) {
            answer.send(notController());
            return;
          }
          List<TopicPartition> begun = new ArrayList<>();
          List<ReassignableTopicResponse> topics =
              merged.stream().map(topic -> topic(desk, request, topic, begun)).toList();
          desk.whenSettled(
              begun,
              () ->
                  answer.send(
                      desk.isActive()
                          ? new AlterPartitionReassignments.Response(
                              0,
                              request.allowReplicationFactorChange(),
                              ErrorCode.NONE.code(),
                              null,
                              topics.stream().map(topic -> outcome(desk, topic)).toList())
                          : notController()));
        });
  }

  private static AlterPartitionReassignments.Response notController() {
    return failed(ErrorCode.NOT_CONTROLLER, "This is not the correct controller for this cluster.");
  }

  private static AlterPartitionReassignments.Response failed(ErrorCode error, String message) {
    return new AlterPartitionReassignments.Response(0, true, error.code(), message, List.of());
  }

  private static ReassignableTopicResponse topic(
      ControllerDesk desk,
      AlterPartitionReassignments.Request request,
      ReassignableTopic topic,
      List<TopicPartition> begun) {
    List<ReassignablePartitionResponse> partitions = new ArrayList<>();
    for (ReassignablePartition partition : topic.partitions()) {
      TopicPartition name = new TopicPartition(topic.name(), partition.partitionIndex());
      Objection refusal =
          judge(desk, name, partition.replicas(), request.allowReplicationFactorChange());
      if (refusal == null) {
        desk.reassign(name, partition.replicas());
        begun.add(name);
      }
      partitions.add(response(partition.partitionIndex(), refusal));
    }
    return new ReassignableTopicResponse(topic.name(), partitions);
  }

  /** Adds the errors of reassignments that were valid but too large to write to ZooKeeper. */
  private static ReassignableTopicResponse outcome(
      ControllerDesk desk, ReassignableTopicResponse topic) {
    return new ReassignableTopicResponse(
        topic.name(),
        topic.partitions().stream()
            .map(
                partition ->
                    partition.errorCode() == ErrorCode.NONE.code()
                        ? response(
                            partition.partitionIndex(),
                            desk.refusal(
                                new TopicPartition(topic.name(), partition.partitionIndex())))
                        : partition)
            .toList());
  }

  private static ReassignablePartitionResponse response(
      int partition, @Nullable Objection refusal) {
    return new ReassignablePartitionResponse(
        partition,
        (refusal == null ? ErrorCode.NONE : refusal.error()).code(),
        refusal == null ? null : new AdminError(refusal.error(), refusal.message()).message());
  }

  private static @Nullable Objection judge(
      ControllerDesk desk,
      TopicPartition partition,
      @Nullable List<Integer> target,
      boolean anyFactor) {
    Objection refusal = desk.judge(partition, target);
    return refusal == null && !anyFactor && target != null && desk.changesFactor(partition, target)
        ? new Objection(
            ErrorCode.INVALID_REPLICATION_FACTOR,
            "The replication factor is changed from the partition's.")
        : refusal;
  }
}
