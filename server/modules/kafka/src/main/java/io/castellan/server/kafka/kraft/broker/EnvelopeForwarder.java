package io.castellan.server.kafka.kraft.broker;

import static java.util.Objects.requireNonNull;

import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.DecodeException;
import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.RequestHeader;
import io.castellan.kafka.protocol.ResponseHeader;
import io.castellan.kafka.protocol.message.AlterPartitionReassignments;
import io.castellan.kafka.protocol.message.Envelope;
import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.config.BrokerConfig;
import io.castellan.server.kafka.kraft.client.ControllerChannel;
import io.castellan.server.kafka.membership.MetadataCache;
import io.castellan.server.kafka.network.ErrorResponses;
import io.castellan.server.kafka.network.ForwardedPrincipal;
import io.castellan.server.kafka.network.KafkaApiHandlerRegistry;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.logs.LogCluster;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Forwards clients' requests to the controller in Envelopes. A request is encoded again in the
 * version nearest to the client's that the controller accepts, because Apache Kafka 4 has dropped
 * the oldest ones. Thread-safe.
 */
final class EnvelopeForwarder {
  private final BrokerChannels channels;
  private final MetadataCache cache;
  private final AppliedOffset applied;
  private final Codecs codecs = Codecs.interpreted();

  EnvelopeForwarder(BrokerChannels channels, MetadataCache cache, AppliedOffset applied) {
    this.channels = channels;
    this.cache = cache;
    this.applied = applied;
  }

  /** Takes the place of the handlers that would change the metadata. */
  void serve(KafkaApiHandlerRegistry registry, BrokerConfig config, MetadataCache cache) {
    ConfigForwarder configs = new ConfigForwarder(this, registry, config, cache);
    ForwardedApi.ALL.forEach(api -> serve(registry, api));
    configs.serve(registry);
    // A client must not choose a version whose fields the controller cannot be told.
    channels
        .heartbeats()
        .onVersions(versions ->
            ForwardedApi.keys()
                .forEach(api ->
                    registry.capAdvertisedVersion(api, versions.nearest(api, api.maxVersion()))));
  }

  private <Q extends Record, R extends Record> void serve(
      KafkaApiHandlerRegistry registry, ForwardedApi<Q, R> api) {
    registry.<Q, R>replace(
        api.requestType(),
        (context, request, responder) -> forward(api, context, request, responder::send));
  }

  <Q extends Record, R extends Record> void forward(
      ForwardedApi<Q, R> api, RequestContext context, Q request, Consumer<R> done) {
    Consumer<R> respond =
        api.changesMetadata() ? response -> applied.catchUp(() -> done.accept(response)) : done;
    Consumer<ControllerChannel.Failure> fail =
        failure ->
            done.accept(failure(api, context, request, failure.error(), failure.getMessage()));
    if (api.changesTokens() && !context.hasOwnLogin()) {
      // Apache Kafka's controllers leave this check to the broker.
      done.accept(
          failure(api, context, request, ErrorCode.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED, null));
      return;
    }
    // Apache Kafka's controllers do not know that these topics are the AMQP server's.
    List<String> reserved =
        api.topics().apply(request, cache.image()).filter(LogCluster::isPrivate).toList();
    if (reserved.isEmpty()) {
      sendEnvelope(api, context, request, respond, fail);
    } else if (request instanceof AlterPartitionReassignments.Request reassignment
        && reassignment.topics().size() == 1
        && context.ownsTopic(reserved.get(0))) {
      channels
          .amqp()
          .send(
              AlterPartitionReassignments.Response.class,
              (version, versions) -> request,
              AlterPartitionReassignments.Response::errorCode,
              BrokerChannels.TIMEOUT_MS,
              response -> respond.accept(api.responseType().cast(response)),
              fail);
    } else {
      done.accept(
          failure(
              api,
              context,
              request,
              ErrorCode.TOPIC_AUTHORIZATION_FAILED,
              "Authorization failed."));
    }
  }

  private <Q extends Record, R extends Record> void sendEnvelope(
      ForwardedApi<Q, R> api,
      RequestContext context,
      Q request,
      Consumer<R> done,
      Consumer<ControllerChannel.Failure> fail) {
    Bytes principal = ForwardedPrincipal.of(context).encode();
    Bytes address = Bytes.wrap(context.remoteAddress().getAddress().getAddress());
    AtomicInteger sentVersion = new AtomicInteger();
    channels
        .admin()
        .send(
            Envelope.Response.class,
            (envelopeVersion, versions) -> {
              sentVersion.set(versions.nearest(api.key(), context.version()));
              if (sentVersion.get() < 0) {
                throw new IllegalArgumentException("The controller does not support " + api.key());
              }
              ByteBuf out = Unpooled.buffer();
              new RequestHeader(
                      api.key(),
                      (short) sentVersion.get(),
                      context.header().correlationId(),
                      context.header().clientId())
                  .write(out);
              codecs.of(api.requestType(), sentVersion.get()).write(request, out);
              return new Envelope.Request(Bytes.copyOf(out), principal, address);
            },
            Envelope.Response::errorCode,
            BrokerChannels.TIMEOUT_MS,
            envelope -> done.accept(unwrap(api, context, request, envelope, sentVersion.get())),
            fail);
  }

  private <Q extends Record, R extends Record> R unwrap(
      ForwardedApi<Q, R> api,
      RequestContext context,
      Q request,
      Envelope.Response envelope,
      int version) {
    ErrorCode error = ErrorCode.forCode(envelope.errorCode());
    Bytes data = envelope.responseData();
    if (error != ErrorCode.NONE || data == null) {
      // Any other error is about this broker, such as its lack of ClusterAction, and not the
      // client.
      boolean isAboutRequest =
          error == ErrorCode.UNSUPPORTED_VERSION || error == ErrorCode.POLICY_VIOLATION;
      return failure(
          api,
          context,
          request,
          isAboutRequest ? error : ErrorCode.UNKNOWN_SERVER_ERROR,
          "The controller refused the forwarded request: " + error);
    }
    try {
      ByteBuf in = data.asByteBuf();
      var _ = ResponseHeader.read(in, api.key().responseHeaderVersion(version));
      return codecs.of(api.responseType(), version).read(in);
    } catch (DecodeException e) {
      return failure(
          api,
          context,
          request,
          ErrorCode.UNKNOWN_SERVER_ERROR,
          "The controller's response is malformed: " + e.getMessage());
    }
  }

  private <Q extends Record, R extends Record> R failure(
      ForwardedApi<Q, R> api,
      RequestContext context,
      Q request,
      ErrorCode error,
      @Nullable String message) {
    return requireNonNull(
        ErrorResponses.of(
            codecs.of(api.responseType(), context.version()), request, error, message));
  }
}
