package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.Since;
import java.util.List;

/**
 * Asks the controller to move partition leadership off a broker that is shutting down.
 *
 * <p>API key 7, versions 0 to 3, flexible since version 3. Sent by brokers to the controller.
 */
public final class ControlledShutdown {

  private ControlledShutdown() {}

  /**
   * The ControlledShutdown request.
   *
   * @param brokerEpoch the broker epoch (the zxid of its ZooKeeper registration), or -1
   */
  @Api(ApiKey.CONTROLLED_SHUTDOWN)
  public record Request(int brokerId, @Since(2) @Ignorable @Default("-1") long brokerEpoch) {}

  /**
   * The ControlledShutdown response.
   *
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param remainingPartitions the partitions that the broker still leads
   */
  @Api(ApiKey.CONTROLLED_SHUTDOWN)
  public record Response(short errorCode, List<RemainingPartition> remainingPartitions) {

    /** A partition that the broker still leads. */
    public record RemainingPartition(String topicName, int partitionIndex) {}
  }
}
