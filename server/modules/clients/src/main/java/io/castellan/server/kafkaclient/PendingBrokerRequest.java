package io.castellan.server.kafkaclient;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.RequestHeader;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.kafka.protocol.schema.OutboundFrame;
import io.netty.buffer.ByteBufAllocator;
import java.util.function.Consumer;

/**
 * An outgoing request and its callback. Owned by the client's event loop.
 *
 * @param createdNanos when the request was submitted to the client
 */
record PendingBrokerRequest<R extends Record>(
    ApiKey api,
    int version,
    Record request,
    Class<R> responseType,
    Consumer<R> onResponse,
    Consumer<BrokerException> onFailure,
    long createdNanos) {

  OutboundFrame encode(
      ByteBufAllocator allocator, Codecs codecs, int correlationId, String clientId) {
    // The codec gets only this request, which is of its type.
    @SuppressWarnings("unchecked")
    Class<Record> requestType = (Class<Record>) request.getClass();
    return OutboundFrame.request(
        allocator,
        new RequestHeader(api, (short) version, correlationId, clientId),
        codecs.of(requestType, version),
        request);
  }

  void fail(BrokerException.Kind kind, String reason) {
    onFailure.accept(new BrokerException(kind, api, reason));
  }
}
