package io.castellan.server.kafka.handler.config;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.PushTelemetry;
import io.castellan.server.kafka.network.KafkaApiHandler;
import io.castellan.server.kafka.network.KafkaRequestResponder;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.kafka.telemetry.ClientTelemetryManager;
import java.util.Map;
import java.util.concurrent.Executor;

/** Handles PushTelemetry: accepts the metrics that a client pushes (KIP-714). Version 0. */
public final class PushTelemetryHandler
    implements KafkaApiHandler<PushTelemetry.Request, PushTelemetry.Response> {
  private final ClientTelemetryManager telemetry;
  private final Executor executor;

  /**
   * Creates the handler.
   *
   * @param telemetry stores the metrics
   * @param executor decompresses and parses them, which is too slow for an event loop
   */
  public PushTelemetryHandler(ClientTelemetryManager telemetry, Executor executor) {
    this.telemetry = telemetry;
    this.executor = executor;
  }

  @Override
  public void handle(
      RequestContext context,
      PushTelemetry.Request request,
      KafkaRequestResponder<PushTelemetry.Response> responder) {
    Map<String, String> attributes =
        GetTelemetrySubscriptionsHandler.matchAttributes(context, request.clientInstanceId());
    executor.execute(() -> {
      ErrorCode error =
          telemetry.push(
              request.clientInstanceId(),
              request.subscriptionId(),
              request.compressionType(),
              request.metrics(),
              request.terminating(),
              attributes);
      responder.send(new PushTelemetry.Response(0, error.code()));
    });
  }
}
