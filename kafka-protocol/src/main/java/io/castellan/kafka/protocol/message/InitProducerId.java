package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.Since;
import org.jspecify.annotations.Nullable;

/**
 * Allocates a producer id or bumps its epoch, aborting any open transaction of the transactional
 * id.
 *
 * <p>API key 22, versions 0 to 5, flexible since version 2. Sent by clients.
 */
public final class InitProducerId {

  private InitProducerId() {}

  /**
   * The InitProducerId request.
   *
   * @param transactionTimeoutMs the maximum time that a transaction may stay open
   * @param producerId the producer id, or -1
   * @param producerEpoch the producer epoch, which fences older instances of the producer, or -1
   */
  @Api(ApiKey.INIT_PRODUCER_ID)
  public record Request(
      @Nullable String transactionalId,
      int transactionTimeoutMs,
      @Since(3) @Default("-1") long producerId,
      @Since(3) @Default("-1") short producerEpoch) {}

  /**
   * The InitProducerId response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param producerId the producer id, or -1
   * @param producerEpoch the producer epoch, which fences older instances of the producer, or -1
   */
  @Api(ApiKey.INIT_PRODUCER_ID)
  public record Response(
      @Ignorable int throttleTimeMs,
      short errorCode,
      @Default("-1") long producerId,
      short producerEpoch) {}
}
