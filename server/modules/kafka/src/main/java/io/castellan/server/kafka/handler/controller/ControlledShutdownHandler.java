package io.castellan.server.kafka.handler.controller;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ControlledShutdown;
import io.castellan.kafka.protocol.message.ControlledShutdown.Response.RemainingPartition;
import io.castellan.server.kafka.membership.ControllerClient;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;
import java.util.List;

/**
 * Handles ControlledShutdown: a broker that is shutting down asks the controller to move its
 * leaderships to other brokers.
 *
 * <p>Versions 0 to 3. Version 2 adds the broker epoch, so that a request from a previous
 * incarnation is rejected.
 */
public final class ControlledShutdownHandler
    implements KafkaApiHandler<ControlledShutdown.Request, ControlledShutdown.Response> {
  private final ControllerClient controllerClient;

  public ControlledShutdownHandler(ControllerClient controllerClient) {
    this.controllerClient = controllerClient;
  }

  @Override
  public void handle(
      RequestContext context,
      ControlledShutdown.Request request,
      KafkaRequestResponder<ControlledShutdown.Response> responder) {
    if (!context.authorizeCluster(KafkaAclOperation.CLUSTER_ACTION)) {
      responder.send(errorResponse(ErrorCode.CLUSTER_AUTHORIZATION_FAILED));
      return;
    }
    controllerClient.withController(controller -> {
      if (controller == null) {
        responder.send(errorResponse(ErrorCode.NOT_CONTROLLER));
      } else if (!controller.isBrokerEpochCurrent(request.brokerId(), request.brokerEpoch())) {
        responder.send(errorResponse(ErrorCode.STALE_BROKER_EPOCH));
      } else {
        controller.controlledShutdown(
            request.brokerId(),
            remaining ->
                responder.send(
                    remaining == null
                        ? errorResponse(ErrorCode.NOT_CONTROLLER)
                        : new ControlledShutdown.Response(
                            ErrorCode.NONE.code(),
                            remaining.stream()
                                .map(p -> new RemainingPartition(p.topic(), p.partition()))
                                .toList())));
      }
    });
  }

  private static ControlledShutdown.Response errorResponse(ErrorCode error) {
    return new ControlledShutdown.Response(error.code(), List.of());
  }
}
