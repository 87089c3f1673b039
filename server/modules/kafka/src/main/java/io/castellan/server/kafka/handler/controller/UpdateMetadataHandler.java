package io.castellan.server.kafka.handler.controller;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.UpdateMetadata;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;

/**
 * Handles UpdateMetadata: the controller sends the live brokers and partition states that this
 * broker reports to clients. Each request lists all live brokers but only the changed partitions.
 * The response is sent once clients can see the update.
 *
 * <p>Versions 0 to 8. Version 1 adds multiple endpoints per broker, 2 racks, 3 listener names, 4
 * offline replicas, 5 the broker epoch (KIP-380) and grouping by topic, and 7 topic IDs.
 */
public final class UpdateMetadataHandler
    implements KafkaApiHandler<UpdateMetadata.Request, UpdateMetadata.Response> {
  private final ControllerRequestContext controlPlane;

  public UpdateMetadataHandler(ControllerRequestContext controlPlane) {
    this.controlPlane = controlPlane;
  }

  @Override
  public void handle(
      RequestContext context,
      UpdateMetadata.Request request,
      KafkaRequestResponder<UpdateMetadata.Response> responder) {
    var update = new UpdateMetadataDeltaBuilder(request, context.version());
    // Clients ask any broker for a topic's config, so it is loaded before the topic becomes
    // visible.
    controlPlane.loadTopicConfigs(
        update.newTopics(controlPlane.image()),
        () -> {
          ErrorCode error =
              controlPlane.validateEpochs(request.controllerEpoch(), request.brokerEpoch());
          Runnable respond = () -> responder.send(new UpdateMetadata.Response(error.code()));
          if (error == ErrorCode.NONE) {
            controlPlane.publish(update::deltaFrom, respond);
          } else {
            respond.run();
          }
        });
  }
}
