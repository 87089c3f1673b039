package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.message.GetTelemetrySubscriptions;
import io.castellan.kafka.protocol.record.Compression;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.telemetry.Telemetry;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Handles GetTelemetrySubscriptions: tells a client which metrics to push, and assigns it a client
 * instance ID if it has none (KIP-714). Version 0.
 */
public final class GetTelemetrySubscriptionsHandler
    implements Handler<GetTelemetrySubscriptions.Request, GetTelemetrySubscriptions.Response> {
  /** The compression types accepted for pushed metrics, in order of preference. */
  private static final List<Byte> CODECS =
      Stream.of(Compression.ZSTD, Compression.LZ4, Compression.GZIP, Compression.SNAPPY)
          .map(codec -> (byte) codec.id())
          .toList();

  private final Telemetry telemetry;

  public GetTelemetrySubscriptionsHandler(Telemetry telemetry) {
    this.telemetry = telemetry;
  }

  @Override
  public void handle(
      RequestContext context,
      GetTelemetrySubscriptions.Request request,
      Answer<GetTelemetrySubscriptions.Response> answer) {
    Uuid asked = request.clientInstanceId();
    Uuid id = asked.isZero() ? Telemetry.newId() : asked;
    Telemetry.Task task = telemetry.ask(id, traits(context, id));
    boolean told = task.error() == ErrorCode.NONE;
    answer.send(
        new GetTelemetrySubscriptions.Response(
            0,
            task.error().code(),
            told ? id : asked,
            told ? task.subscriptionId() : 0,
            told ? CODECS : List.of(),
            told ? task.intervalMs() : 0,
            told ? telemetry.maxBytes() : 0,
            told,
            told ? List.copyOf(task.metrics()) : List.of()));
  }

  /** Returns the client attributes that subscriptions match on. */
  static Map<String, String> traits(RequestContext context, Uuid id) {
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
