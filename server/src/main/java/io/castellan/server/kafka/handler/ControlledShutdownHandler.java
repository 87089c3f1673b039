package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.ControlledShutdown;
import io.castellan.kafka.protocol.message.ControlledShutdown.Response.RemainingPartition;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.acl.Operation;
import io.castellan.server.kafka.controller.ControllerClient;
import java.util.List;

/**
 * Handles ControlledShutdown: a broker that is shutting down asks the controller to move its
 * leaderships to other brokers.
 *
 * <p>Versions 0 to 3. Version 2 adds the broker epoch, so that a request from a previous
 * incarnation is rejected.
 */
public final class ControlledShutdownHandler
    implements Handler<ControlledShutdown.Request, ControlledShutdown.Response> {
  private final ControllerClient controllerClient;

  public ControlledShutdownHandler(ControllerClient controllerClient) {
    this.controllerClient = controllerClient;
  }

  @Override
  public void handle(
      RequestContext context,
      ControlledShutdown.Request request,
      Answer<ControlledShutdown.Response> answer) {
    if (!context.mayInCluster(Operation.CLUSTER_ACTION)) {
      answer.send(failed(ErrorCode.CLUSTER_AUTHORIZATION_FAILED));
      return;
    }
    controllerClient.askController(
        desk -> {
          if (desk == null) {
            answer.send(failed(ErrorCode.NOT_CONTROLLER));
          } else if (!desk.knows(request.brokerId(), request.brokerEpoch())) {
            answer.send(failed(ErrorCode.STALE_BROKER_EPOCH));
          } else {
            desk.relieve(
                request.brokerId(),
                remaining ->
                    answer.send(
                        remaining == null
                            ? failed(ErrorCode.NOT_CONTROLLER)
                            : new ControlledShutdown.Response(
                                ErrorCode.NONE.code(),
                                remaining.stream()
                                    .map(p -> new RemainingPartition(p.topic(), p.partition()))
                                    .toList())));
          }
        });
  }

  private static ControlledShutdown.Response failed(ErrorCode error) {
    return new ControlledShutdown.Response(error.code(), List.of());
  }
}
