package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;

/**
 * Allocates the next block of 1000 producer ids.
 *
 * <p>API key 67, version 0, flexible since version 0. Sent by brokers to the controller.
 */
public final class AllocateProducerIds {

  private AllocateProducerIds() {}

  /**
   * The AllocateProducerIds request.
   *
   * @param brokerEpoch the broker epoch
   */
  @Api(ApiKey.ALLOCATE_PRODUCER_IDS)
  public record Request(int brokerId, @Default("-1") long brokerEpoch) {}

  /**
   * The AllocateProducerIds response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param producerIdStart the first producer id of the block
   * @param producerIdLen the number of producer ids in the block
   */
  @Api(ApiKey.ALLOCATE_PRODUCER_IDS)
  public record Response(
      int throttleTimeMs, short errorCode, long producerIdStart, int producerIdLen) {}
}
