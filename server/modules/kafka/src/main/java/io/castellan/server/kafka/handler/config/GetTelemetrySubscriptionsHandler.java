package io.castellan.server.kafka.handler.config;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.GetTelemetrySubscriptions;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.telemetry.ClientTelemetryManager;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Handles GetTelemetrySubscriptions: tells a client which metrics to push, and assigns it a client
 * instance ID if it has none (KIP-714). Version 0.
 */
public final class GetTelemetrySubscriptionsHandler
    implements KafkaApiHandler<
        GetTelemetrySubscriptions.Request, GetTelemetrySubscriptions.Response> {
  /** The compression types accepted for pushed metrics, in order of preference. */
  private static final List<Byte> CODECS =
      Stream.of(Compression.ZSTD, Compression.LZ4, Compression.GZIP, Compression.SNAPPY)
          .map(codec -> (byte) codec.id())
          .toList();

  private final ClientTelemetryManager telemetry;

  public GetTelemetrySubscriptionsHandler(ClientTelemetryManager telemetry) {
    this.telemetry = telemetry;
  }

  @Override
  public void handle(
      RequestContext context,
      GetTelemetrySubscriptions.Request request,
      KafkaRequestResponder<GetTelemetrySubscriptions.Response> responder) {
    Uuid requestedId = request.clientInstanceId();
    Uuid id = requestedId.isZero() ? ClientTelemetryManager.newClientInstanceId() : requestedId;
    ClientTelemetryManager.ClientSubscription subscription =
        telemetry.getSubscription(id, matchAttributes(context, id));
    boolean success = subscription.error() == ErrorCode.NONE;
    responder.send(
        new GetTelemetrySubscriptions.Response(
            0,
            subscription.error().code(),
            success ? id : requestedId,
            success ? subscription.subscriptionId() : 0,
            success ? CODECS : List.of(),
            success ? subscription.intervalMs() : 0,
            success ? telemetry.maxBytes() : 0,
            success,
            success ? List.copyOf(subscription.metrics()) : List.of()));
  }

  /**
   * Returns the client's attributes that are compared with the match rules of client metrics
   * subscriptions.
   */
  static Map<String, String> matchAttributes(RequestContext context, Uuid id) {
    return Map.of(
        "client_instance_id",
        id.toString(),
        "client_id",
        context.clientId(),
        "client_software_name",
        context.software().name(),
        "client_software_version",
        context.software().version(),
        "client_source_address",
        context.connection().host(),
        "client_source_port",
        String.valueOf(context.remoteAddress().getPort()));
  }
}
