package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;

/**
 * Adds a consumer group's {@code __consumer_offsets} partition to a transaction.
 *
 * <p>API key 25, versions 0 to 4, flexible since version 3. Sent by clients.
 */
public final class AddOffsetsToTxn {

  private AddOffsetsToTxn() {}

  /**
   * The AddOffsetsToTxn request.
   *
   * @param producerId the producer id, or -1
   * @param producerEpoch the producer epoch, which fences older instances of the producer, or -1
   */
  @Api(ApiKey.ADD_OFFSETS_TO_TXN)
  public record Request(
      String transactionalId, long producerId, short producerEpoch, String groupId) {}

  /**
   * The AddOffsetsToTxn response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param errorCode the {@code ErrorCode}, or 0 on success
   */
  @Api(ApiKey.ADD_OFFSETS_TO_TXN)
  public record Response(int throttleTimeMs, short errorCode) {}
}
