package io.castellan.server.kafka.handler.group;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.StreamsGroupTopologyDescriptionUpdate;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.security.KafkaAclOperation;

/**
 * Handles StreamsGroupTopologyDescriptionUpdate, with which a Kafka Streams application uploads a
 * description of its topology. Version 0.
 *
 * <p>Castellan responds like an Apache Kafka broker without a topology description plugin, and its
 * heartbeat responses never request a description.
 */
public final class StreamsGroupTopologyDescriptionUpdateHandler
    implements KafkaApiHandler<
        StreamsGroupTopologyDescriptionUpdate.Request,
        StreamsGroupTopologyDescriptionUpdate.Response> {

  @Override
  public void handle(
      RequestContext context,
      StreamsGroupTopologyDescriptionUpdate.Request request,
      KafkaRequestResponder<StreamsGroupTopologyDescriptionUpdate.Response> responder) {
    responder.send(
        context.authorizeGroup(KafkaAclOperation.READ, request.groupId())
            ? new StreamsGroupTopologyDescriptionUpdate.Response(
                0,
                ErrorCode.UNSUPPORTED_VERSION.code(),
                "The broker has no streams group topology description plugin configured.")
            : new StreamsGroupTopologyDescriptionUpdate.Response(
                0, ErrorCode.GROUP_AUTHORIZATION_FAILED.code(), null));
  }
}
