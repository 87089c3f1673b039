package io.castellan.server.kafka.network;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.DecodeException;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.RequestHeader;
import io.castellan.kafka.protocol.ResponseHeader;
import io.castellan.kafka.protocol.message.Envelope;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.auth.Principal;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.Set;
import java.util.function.IntSupplier;

/**
 * Handles Envelope: runs a client's request that a broker has forwarded to the controller
 * (KIP-590). The request is authorized and throttled as the client's own. Version 0.
 *
 * @param forwardable the APIs that may be forwarded
 * @param activeEpoch returns the epoch in which this controller is active, or -1
 * @param clients has the authorizer and the quotas for clients
 */
public record EnvelopeHandler(
    KafkaApiHandlerRegistry registry,
    Set<ApiKey> forwardable,
    IntSupplier activeEpoch,
    ListenerContext clients,
    Codecs codecs)
    implements KafkaApiHandler<Envelope.Request, Envelope.Response> {

  @Override
  public void handle(
      RequestContext context,
      Envelope.Request envelope,
      KafkaRequestResponder<Envelope.Response> responder) {
    ForwardedPrincipal principal = ForwardedPrincipal.decode(envelope.requestPrincipal());
    if (activeEpoch.getAsInt() < 0 || principal == null) {
      responder.send(
          failure(
              principal == null
                  ? ErrorCode.PRINCIPAL_DESERIALIZATION_FAILURE
                  : ErrorCode.NOT_CONTROLLER));
      return;
    }
    try {
      ByteBuf frame = envelope.requestData().asByteBuf();
      RequestHeader header = RequestHeader.read(frame);
      KafkaApiHandlerRegistry.ServedApi served =
          forwardable.contains(header.apiKey()) ? registry.find(header.apiKey()) : null;
      if (served == null || !served.serves(header.apiVersion())) {
        responder.send(
            failure(served == null ? ErrorCode.INVALID_REQUEST : ErrorCode.UNSUPPORTED_VERSION));
        return;
      }
      InetSocketAddress address =
          new InetSocketAddress(
              InetAddress.getByAddress(envelope.clientHostAddress().toByteArray()),
              context.remoteAddress().getPort());
      KafkaConnectionAuthenticator client =
          KafkaConnectionAuthenticator.ofForwarded(
              new KafkaConnectionIdentity(
                  context.listenerName(),
                  address,
                  new Principal(principal.type(), principal.name())),
              principal.tokenAuthenticated());
      dispatch(
          served,
          new RequestContext(
              header,
              client,
              clients,
              context.eventLoop(),
              context.closeHooks(),
              context.taskBatcher(),
              frame,
              null),
          responder);
    } catch (DecodeException | UnknownHostException e) {
      responder.send(failure(ErrorCode.INVALID_REQUEST));
    }
  }

  private void dispatch(
      KafkaApiHandlerRegistry.ServedApi served,
      RequestContext context,
      KafkaRequestResponder<Envelope.Response> responder) {
    context.markForwarded();
    int epoch = activeEpoch.getAsInt();
    KafkaApiHandlerBinding<?, ?> binding = served.binding();
    Record request;
    try {
      request = context.decode(codecs.of(binding.requestType(), context.version()));
    } catch (RequestLimitExceededException e) {
      responder.send(failure(ErrorCode.POLICY_VIOLATION));
      return;
    }
    served.call(
        context,
        request,
        response -> {
          context.releaseFrame();
          if (activeEpoch.getAsInt() != epoch) {
            // The broker retries, which its client would not do after NOT_CONTROLLER from
            // some APIs.
            responder.send(failure(ErrorCode.NOT_CONTROLLER));
          } else {
            responder.send(
                response == null
                    ? failure(ErrorCode.UNKNOWN_SERVER_ERROR)
                    : wrap(context, binding.responseType(), response));
          }
        });
  }

  private <R extends Record> Envelope.Response wrap(
      RequestContext context, Class<R> type, Record body) {
    R response = type.cast(body);
    ByteBuf out = Unpooled.buffer();
    new ResponseHeader(context.header().correlationId())
        .write(out, context.api().responseHeaderVersion(context.version()));
    try {
      codecs
          .of(type, context.version())
          .write(
              context.throttleMs() == 0
                  ? response
                  : ThrottleTimeSetter.withThrottleTime(response, context.throttleMs()),
              out);
    } catch (IllegalArgumentException e) {
      R shorter = ErrorTruncator.truncate(response);
      if (!shorter.equals(response)) {
        return wrap(context, type, shorter);
      }
      return failure(ErrorCode.UNSUPPORTED_VERSION);
    }
    return new Envelope.Response(Bytes.copyOf(out), ErrorCode.NONE.code());
  }

  private static Envelope.Response failure(ErrorCode error) {
    return new Envelope.Response(null, error.code());
  }
}
