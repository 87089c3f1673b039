package io.castellan.server.kafka.handler.controller;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.AllocateProducerIds;
import io.castellan.server.kafka.membership.ControllerAccess;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;

/**
 * Handles AllocateProducerIds: the controller gives a broker a block of producer IDs (KIP-730).
 * Version 0.
 *
 * <p>Brokers older than 3.0 reserve their blocks directly in ZooKeeper, as Castellan does while no
 * controller responds. Both paths use the same conditional write to the same znode.
 */
public final class AllocateProducerIdsHandler
    implements KafkaApiHandler<AllocateProducerIds.Request, AllocateProducerIds.Response> {
  private final ControllerAccess access;

  public AllocateProducerIdsHandler(ControllerAccess access) {
    this.access = access;
  }

  @Override
  public void handle(
      RequestContext context,
      AllocateProducerIds.Request request,
      KafkaRequestResponder<AllocateProducerIds.Response> responder) {
    if (!context.authorizeCluster(KafkaAclOperation.CLUSTER_ACTION)) {
      responder.send(errorResponse(ErrorCode.CLUSTER_AUTHORIZATION_FAILED));
      return;
    }
    access.withController(controller -> {
      if (controller == null) {
        responder.send(errorResponse(ErrorCode.NOT_CONTROLLER));
      } else if (!controller.isBrokerEpochCurrent(request.brokerId(), request.brokerEpoch())) {
        responder.send(errorResponse(ErrorCode.STALE_BROKER_EPOCH));
      } else {
        controller
            .producerIdBlocks(request.brokerId())
            .reserve(block ->
                responder.send(
                    block == null
                        ? errorResponse(
                            controller.isActive()
                                ? ErrorCode.UNKNOWN_SERVER_ERROR
                                : ErrorCode.NOT_CONTROLLER)
                        : new AllocateProducerIds.Response(
                            0, ErrorCode.NONE.code(), block.first(), (int) block.size())));
      }
    });
  }

  private static AllocateProducerIds.Response errorResponse(ErrorCode error) {
    return new AllocateProducerIds.Response(0, error.code(), 0, 0);
  }
}
