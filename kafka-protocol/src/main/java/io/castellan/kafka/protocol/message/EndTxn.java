package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Default;
import io.castellan.kafka.protocol.schema.Ignorable;
import io.castellan.kafka.protocol.schema.Since;

/**
 * Commits or aborts a transaction.
 *
 * <p>API key 26, versions 0 to 5, flexible since version 3. Sent by clients.
 */
public final class EndTxn {

  private EndTxn() {}

  /**
   * The EndTxn request.
   *
   * @param producerId the producer id, or -1
   * @param producerEpoch the producer epoch, which fences older instances of the producer, or -1
   * @param committed true to commit, false to abort
   */
  @Api(ApiKey.END_TXN)
  public record Request(
      String transactionalId, long producerId, short producerEpoch, boolean committed) {}

  /**
   * The EndTxn response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param producerId the producer id, or -1
   * @param producerEpoch the producer epoch, which fences older instances of the producer, or -1
   */
  @Api(ApiKey.END_TXN)
  public record Response(
      int throttleTimeMs,
      short errorCode,
      @Since(5) @Ignorable @Default("-1") long producerId,
      @Since(5) @Ignorable @Default("-1") short producerEpoch) {}
}
