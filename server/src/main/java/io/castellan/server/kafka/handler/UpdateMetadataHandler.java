package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.UpdateMetadata;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;

/**
 * Handles UpdateMetadata: the controller sends the live brokers and partition states that this
 * broker reports to clients. Each request lists all live brokers but only the changed partitions.
 * The response is sent once clients can see the update.
 *
 * <p>Versions 0 to 8. Version 1 adds multiple endpoints per broker, 2 racks, 3 listener names, 4
 * offline replicas, 5 the broker epoch (KIP-380) and grouping by topic, and 7 topic IDs.
 */
public final class UpdateMetadataHandler
    implements Handler<UpdateMetadata.Request, UpdateMetadata.Response> {
  private final ControllerOrders orders;

  public UpdateMetadataHandler(ControllerOrders orders) {
    this.orders = orders;
  }

  @Override
  public void handle(
      RequestContext context,
      UpdateMetadata.Request request,
      Answer<UpdateMetadata.Response> answer) {
    ErrorCode refused = orders.judge(request.controllerEpoch(), request.brokerEpoch());
    if (refused != ErrorCode.NONE) {
      answer.send(new UpdateMetadata.Response(refused.code()));
      return;
    }
    orders.publish(
        image -> new MetadataNews(request, context.version()).since(image),
        () -> answer.send(new UpdateMetadata.Response(ErrorCode.NONE.code())));
  }
}
