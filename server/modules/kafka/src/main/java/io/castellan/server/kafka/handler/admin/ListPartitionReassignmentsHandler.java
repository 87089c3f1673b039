package io.castellan.server.kafka.handler.admin;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ListPartitionReassignments;
import io.castellan.kafka.protocol.message.ListPartitionReassignments.Response.OngoingPartitionReassignment;
import io.castellan.kafka.protocol.message.ListPartitionReassignments.Response.OngoingTopicReassignment;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.membership.ControllerAccess;
import io.castellan.server.kafka.metadata.ReplicaAssignment;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Handles ListPartitionReassignments: lists the reassignments in progress (KIP-455). Version 0. */
public final class ListPartitionReassignmentsHandler
    implements KafkaApiHandler<
        ListPartitionReassignments.Request, ListPartitionReassignments.Response> {
  private final ControllerAccess access;

  public ListPartitionReassignmentsHandler(ControllerAccess access) {
    this.access = access;
  }

  @Override
  public void handle(
      RequestContext context,
      ListPartitionReassignments.Request request,
      KafkaRequestResponder<ListPartitionReassignments.Response> responder) {
    if (!context.authorizeCluster(KafkaAclOperation.DESCRIBE)) {
      responder.send(
          errorResponse(ErrorCode.CLUSTER_AUTHORIZATION_FAILED, "Cluster authorization failed."));
      return;
    }
    access.withController(controller ->
        responder.send(
            controller == null
                ? errorResponse(
                    ErrorCode.NOT_CONTROLLER,
                    "This is not the correct controller for this cluster.")
                : new ListPartitionReassignments.Response(
                    0,
                    ErrorCode.NONE.code(),
                    null,
                    toOngoingReassignments(request, controller.reassignments()))));
  }

  private static ListPartitionReassignments.Response errorResponse(
      ErrorCode error, String message) {
    return new ListPartitionReassignments.Response(0, error.code(), message, List.of());
  }

  private static List<OngoingTopicReassignment> toOngoingReassignments(
      ListPartitionReassignments.Request request,
      Map<TopicPartition, ReplicaAssignment> reassignments) {
    Map<String, List<OngoingPartitionReassignment>> topics = new TreeMap<>();
    Set<TopicPartition> requested = requestedPartitions(request);
    reassignments.forEach((partition, assignment) -> {
      if (requested == null || requested.contains(partition)) {
        topics
            .computeIfAbsent(partition.topic(), name -> new ArrayList<>())
            .add(
                new OngoingPartitionReassignment(
                    partition.partition(),
                    assignment.replicas(),
                    assignment.adding(),
                    assignment.removing()));
      }
    });
    return topics.entrySet().stream()
        .map(topic -> new OngoingTopicReassignment(topic.getKey(), topic.getValue()))
        .toList();
  }

  /** Returns the requested partitions, or null for all. */
  private static @Nullable Set<TopicPartition> requestedPartitions(
      ListPartitionReassignments.Request request) {
    List<ListPartitionReassignments.Request.Topics> topics = request.topics();
    if (topics == null) {
      return null;
    }
    Set<TopicPartition> requested = new HashSet<>();
    topics.forEach(topic ->
        topic
            .partitionIndexes()
            .forEach(index -> requested.add(new TopicPartition(topic.name(), index))));
    return requested;
  }
}
