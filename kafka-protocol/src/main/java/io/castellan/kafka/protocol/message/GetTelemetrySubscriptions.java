package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Api;
import java.util.List;

/**
 * Returns the client's telemetry subscription.
 *
 * <p>API key 71, version 0, flexible since version 0. Sent by clients.
 */
public final class GetTelemetrySubscriptions {

  private GetTelemetrySubscriptions() {}

  /**
   * The GetTelemetrySubscriptions request.
   *
   * @param clientInstanceId the client instance id, or zero if none has been assigned yet
   */
  @Api(ApiKey.GET_TELEMETRY_SUBSCRIPTIONS)
  public record Request(Uuid clientInstanceId) {}

  /**
   * The GetTelemetrySubscriptions response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param clientInstanceId the client instance id, or zero if none has been assigned yet
   * @param subscriptionId the id of the current telemetry subscription
   * @param acceptedCompressionTypes the accepted compression types, in order of preference
   * @param pushIntervalMs the interval between pushes
   * @param telemetryMaxBytes the maximum size of a push
   * @param deltaTemporality whether counters are sent as deltas instead of cumulative values
   * @param requestedMetrics prefixes of the metrics to push; empty for none, one empty string for
   *     all
   */
  @Api(ApiKey.GET_TELEMETRY_SUBSCRIPTIONS)
  public record Response(
      int throttleTimeMs,
      short errorCode,
      Uuid clientInstanceId,
      int subscriptionId,
      List<Byte> acceptedCompressionTypes,
      int pushIntervalMs,
      int telemetryMaxBytes,
      boolean deltaTemporality,
      List<String> requestedMetrics) {}
}
