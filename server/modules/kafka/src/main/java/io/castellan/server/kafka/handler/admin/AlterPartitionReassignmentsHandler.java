package io.castellan.server.kafka.handler.admin;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.AlterPartitionReassignments;
import io.castellan.kafka.protocol.message.AlterPartitionReassignments.Request.ReassignablePartition;
import io.castellan.kafka.protocol.message.AlterPartitionReassignments.Request.ReassignableTopic;
import io.castellan.kafka.protocol.message.AlterPartitionReassignments.Response.ReassignablePartitionResponse;
import io.castellan.kafka.protocol.message.AlterPartitionReassignments.Response.ReassignableTopicResponse;
import io.castellan.server.kafka.admin.KafkaAdminApiError;
import io.castellan.server.kafka.common.TopicPartition;
import io.castellan.server.kafka.controller.ActiveController;
import io.castellan.server.kafka.controller.core.ReassignmentError;
import io.castellan.server.kafka.handler.RequestPartitionDeduplicator;
import io.castellan.server.kafka.membership.ControllerAccess;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import io.castellan.server.logs.LogCluster;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles AlterPartitionReassignments: starts or cancels partition reassignments (KIP-455). The
 * response is sent once they have started.
 *
 * <p>Versions 0 and 1. Version 1 adds {@code AllowReplicationFactorChange}.
 */
public final class AlterPartitionReassignmentsHandler
    implements KafkaApiHandler<
        AlterPartitionReassignments.Request, AlterPartitionReassignments.Response> {
  private static final Logger log =
      LoggerFactory.getLogger(AlterPartitionReassignmentsHandler.class);

  private final ControllerAccess access;

  public AlterPartitionReassignmentsHandler(ControllerAccess access) {
    this.access = access;
  }

  @Override
  public void handle(
      RequestContext context,
      AlterPartitionReassignments.Request request,
      KafkaRequestResponder<AlterPartitionReassignments.Response> responder) {
    if (!context.authorizeCluster(KafkaAclOperation.ALTER)) {
      responder.send(
          errorResponse(ErrorCode.CLUSTER_AUTHORIZATION_FAILED, "Cluster authorization failed."));
      return;
    }
    List<ReassignableTopic> merged =
        RequestPartitionDeduplicator.lastWins(
            request.topics(),
            ReassignableTopic::name,
            ReassignableTopic::partitions,
            ReassignablePartition::partitionIndex,
            ReassignableTopic::new);
    access.withController(controller -> {
      if (controller == null) {
        responder.send(notController());
        return;
      }
      List<TopicPartition> started = new ArrayList<>();
      List<ReassignableTopicResponse> topics =
          merged.stream()
              .map(topic -> reassignTopic(controller, context, request, topic, started))
              .toList();
      controller.whenWritesComplete(
          started,
          () ->
              responder.send(
                  controller.isActive()
                      ? new AlterPartitionReassignments.Response(
                          0,
                          request.allowReplicationFactorChange(),
                          ErrorCode.NONE.code(),
                          null,
                          topics.stream().map(topic -> withWriteErrors(controller, topic)).toList())
                      : notController()));
    });
  }

  private static AlterPartitionReassignments.Response notController() {
    return errorResponse(
        ErrorCode.NOT_CONTROLLER, "This is not the correct controller for this cluster.");
  }

  private static AlterPartitionReassignments.Response errorResponse(
      ErrorCode error, String message) {
    return new AlterPartitionReassignments.Response(0, true, error.code(), message, List.of());
  }

  private static ReassignableTopicResponse reassignTopic(
      ActiveController controller,
      RequestContext context,
      AlterPartitionReassignments.Request request,
      ReassignableTopic topic,
      List<TopicPartition> started) {
    // The AMQP server places the replicas of its topics itself.
    boolean denied = LogCluster.isPrivate(topic.name()) && !context.ownsTopic(topic.name());
    List<ReassignablePartitionResponse> partitions = new ArrayList<>();
    for (ReassignablePartition partition : topic.partitions()) {
      TopicPartition topicPartition = new TopicPartition(topic.name(), partition.partitionIndex());
      ReassignmentError rejection =
          denied
              ? new ReassignmentError(
                  ErrorCode.TOPIC_AUTHORIZATION_FAILED, "The topic belongs to the AMQP server.")
              : validate(
                  controller,
                  topicPartition,
                  partition.replicas(),
                  request.allowReplicationFactorChange());
      if (rejection == null) {
        controller.reassign(topicPartition, partition.replicas());
        started.add(topicPartition);
      }
      partitions.add(response(partition.partitionIndex(), rejection));
    }
    return new ReassignableTopicResponse(topic.name(), partitions);
  }

  /**
   * Returns the topic's response with an error for each partition whose reassignment was valid but
   * too large to write to ZooKeeper.
   */
  private static ReassignableTopicResponse withWriteErrors(
      ActiveController controller, ReassignableTopicResponse topic) {
    return new ReassignableTopicResponse(
        topic.name(),
        topic.partitions().stream()
            .map(partition ->
                partition.errorCode() == ErrorCode.NONE.code()
                    ? response(
                        partition.partitionIndex(),
                        controller.reassignmentFailure(
                            new TopicPartition(topic.name(), partition.partitionIndex())))
                    : partition)
            .toList());
  }

  private static ReassignablePartitionResponse response(
      int partition, @Nullable ReassignmentError rejection) {
    return new ReassignablePartitionResponse(
        partition,
        (rejection == null ? ErrorCode.NONE : rejection.error()).code(),
        rejection == null
            ? null
            : new KafkaAdminApiError(rejection.error(), rejection.message()).message());
  }

  /** Changes nothing, so a failure need not stop the controller's lane. */
  static @Nullable ReassignmentError validate(
      ActiveController controller,
      TopicPartition partition,
      @Nullable List<Integer> target,
      boolean allowReplicationFactorChange) {
    try {
      ReassignmentError rejection = controller.validateReassignment(partition, target);
      if (rejection != null || allowReplicationFactorChange || target == null) {
        return rejection;
      }
      int current = controller.replicationFactor(partition);
      return current == target.size()
          ? null
          : new ReassignmentError(
              ErrorCode.INVALID_REPLICATION_FACTOR,
              "The replication factor is changed from " + current + " to " + target.size());
    } catch (RuntimeException | StackOverflowError e) {
      log.error("Rejected a reassignment that could not be validated partition={}", partition, e);
      return new ReassignmentError(ErrorCode.UNKNOWN_SERVER_ERROR, "See the controller's log.");
    }
  }
}
