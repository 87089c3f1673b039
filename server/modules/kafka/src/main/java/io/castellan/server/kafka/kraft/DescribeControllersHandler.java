package io.castellan.server.kafka.kraft;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.DescribeCluster;
import io.castellan.kafka.protocol.metadata.MetadataRecordType;
import io.castellan.server.kafka.handler.AuthorizedOperations;
import io.castellan.server.kafka.kraft.image.MetadataImage;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.raft.RaftClient;
import io.castellan.server.kafka.security.KafkaAclOperation;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Handles DescribeCluster on a controller listener: lists the controllers, for tools that are given
 * {@code --bootstrap-controller} (KIP-919). Even an error has the cluster ID, which an empty node
 * needs.
 */
record DescribeControllersHandler(String clusterId, Supplier<MetadataImage> image, RaftClient raft)
    implements KafkaApiHandler<DescribeCluster.Request, DescribeCluster.Response> {
  private static final byte BROKERS = 1;
  private static final byte CONTROLLERS = 2;

  @Override
  public void handle(
      RequestContext context,
      DescribeCluster.Request request,
      KafkaRequestResponder<DescribeCluster.Response> responder) {
    MetadataImage current = image.get();
    if (!context.authorizeCluster(KafkaAclOperation.ALTER)) {
      responder.send(error(context, "", ErrorCode.CLUSTER_AUTHORIZATION_FAILED, null));
    } else if (request.endpointType() != CONTROLLERS) {
      responder.send(
          request.endpointType() == BROKERS
              ? error(
                  context,
                  clusterId,
                  ErrorCode.MISMATCHED_ENDPOINT_TYPE,
                  "The request was sent to an endpoint of type CONTROLLER, but we wanted an endpoint of type BROKER")
              : error(
                  context,
                  clusterId,
                  ErrorCode.UNSUPPORTED_ENDPOINT_TYPE,
                  "Unsupported endpoint type " + request.endpointType()));
    } else if (current.isInitialized()
        && !current.version().allows(MetadataRecordType.REGISTER_CONTROLLER)) {
      responder.send(
          error(
              context,
              clusterId,
              ErrorCode.UNSUPPORTED_VERSION,
              "Direct-to-controller communication is not supported with the current MetadataVersion."));
    } else {
      List<DescribeCluster.Response.Broker> controllers =
          current.controllers().values().stream()
              .flatMap(controller ->
                  controller.endPoints().stream()
                      .filter(e -> e.name().equals(context.listenerName()))
                      .limit(1)
                      .map(e ->
                          new DescribeCluster.Response.Broker(
                              controller.controllerId(), e.host(), e.port(), null, false)))
              .toList();
      int leader = raft.leader().leaderId();
      responder.send(
          new DescribeCluster.Response(
              0,
              ErrorCode.NONE.code(),
              null,
              CONTROLLERS,
              clusterId,
              controllers.stream().anyMatch(node -> node.brokerId() == leader) ? leader : -1,
              controllers,
              request.includeClusterAuthorizedOperations()
                  ? AuthorizedOperations.forCluster(context)
                  : AuthorizedOperations.OMITTED));
    }
  }

  private static DescribeCluster.Response error(
      RequestContext context, String clusterId, ErrorCode error, @Nullable String message) {
    return new DescribeCluster.Response(
        0,
        error.code(),
        message,
        context.version() == 0 ? BROKERS : CONTROLLERS,
        clusterId,
        -1,
        List.of(),
        AuthorizedOperations.OMITTED);
  }
}
