package io.castellan.server.kafka.handler;

import io.castellan.kafka.protocol.ErrorCode;
import io.castellan.kafka.protocol.message.PushTelemetry;
import io.castellan.server.kafka.Answer;
import io.castellan.server.kafka.Handler;
import io.castellan.server.kafka.RequestContext;
import io.castellan.server.kafka.telemetry.Telemetry;
import java.util.Map;
import java.util.concurrent.Executor;

/** Handles PushTelemetry: accepts the metrics that a client pushes (KIP-714). Version 0. */
public final class PushTelemetryHandler
    implements Handler<PushTelemetry.Request, PushTelemetry.Response> {
  private final Telemetry telemetry;
  private final Executor readers;

  /**
   * Creates the handler.
   *
   * @param telemetry stores the metrics
   * @param readers decompresses and parses them, which is too slow for an event loop
   */
  public PushTelemetryHandler(Telemetry telemetry, Executor readers) {
    this.telemetry = telemetry;
    this.readers = readers;
  }

  @Override
  public void handle(
      RequestContext context,
      PushTelemetry.Request request,
      Answer<PushTelemetry.Response> answer) {
    Map<String, String> traits =
        GetTelemetrySubscriptionsHandler.traits(context, request.clientInstanceId());
    readers.execute(
        () -> {
          ErrorCode error =
              telemetry.push(
                  request.clientInstanceId(),
                  request.subscriptionId(),
                  request.compressionType(),
                  request.metrics(),
                  request.terminating(),
                  traits);
          answer.send(new PushTelemetry.Response(0, error.code()));
        });
  }
}
