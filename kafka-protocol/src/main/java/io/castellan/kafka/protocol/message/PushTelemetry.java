package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Api;

/**
 * Pushes client metrics in OTLP format.
 *
 * <p>API key 72, version 0, flexible since version 0. Sent by clients.
 */
public final class PushTelemetry {

  private PushTelemetry() {}

  /**
   * The PushTelemetry request.
   *
   * @param clientInstanceId the client instance id, or zero if none has been assigned yet
   * @param subscriptionId the id of the client's current telemetry subscription
   * @param terminating whether this is the client's last push
   * @param compressionType the compression type of the metrics
   * @param metrics the metrics in OTLP
   */
  @Api(ApiKey.PUSH_TELEMETRY)
  public record Request(
      Uuid clientInstanceId,
      int subscriptionId,
      boolean terminating,
      byte compressionType,
      Bytes metrics) {}

  /**
   * The PushTelemetry response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param errorCode the {@code ErrorCode}, or 0 on success
   */
  @Api(ApiKey.PUSH_TELEMETRY)
  public record Response(int throttleTimeMs, short errorCode) {}
}
