package io.castellan.server.kafkaclient;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.RequestHeader;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.kafka.protocol.schema.OutboundFrame;
import io.netty.buffer.ByteBufAllocator;

/**
 * An outgoing request and its callback. Owned by the client's event loop.
 *
 * @param createdNanos when the request was submitted to the client
 */
record PendingBrokerRequest<Q extends Record, R extends Record>(
    ApiKey api,
    int version,
    Q request,
    Class<Q> requestType,
    Class<R> responseType,
    BrokerResponseCallback<R> callback,
    long createdNanos) {

  OutboundFrame encode(
      ByteBufAllocator allocator, Codecs codecs, int correlationId, String clientId) {
    return OutboundFrame.request(
        allocator,
        new RequestHeader(api, (short) version, correlationId, clientId),
        codecs.of(requestType, version),
        request);
  }
}
