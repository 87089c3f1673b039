package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Uuid;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Since;
import io.castellan.kafka.protocol.schema.Tag;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Renews a broker's session, and asks for it to be fenced, unfenced or shut down (KIP-631).
 *
 * <p>API key 63, versions 0 to 2, flexible since version 0. Sent by brokers to the active
 * controller.
 */
public final class BrokerHeartbeat {

  private BrokerHeartbeat() {}

  /**
   * The BrokerHeartbeat request.
   *
   * @param currentMetadataOffset the offset of the last metadata record that the broker has applied
   * @param cordonedLogDirs the directories that take no new replicas, or null if not yet known
   */
  @Api(ApiKey.BROKER_HEARTBEAT)
  public record Request(
      int brokerId,
      @Default("-1") long brokerEpoch,
      long currentMetadataOffset,
      boolean wantFence,
      boolean wantShutDown,
      @Since(1) @Tag(0) List<Uuid> offlineLogDirs,
      @Since(2) @Tag(1) @Default("null") @Nullable List<Uuid> cordonedLogDirs) {}

  /**
   * The BrokerHeartbeat response.
   *
   * @param errorCode the {@code ErrorCode}, or 0 on success
   */
  @Api(ApiKey.BROKER_HEARTBEAT)
  public record Response(
      int throttleTimeMs,
      short errorCode,
      boolean isCaughtUp,
      @Default("true") boolean isFenced,
      boolean shouldShutDown) {}
}
