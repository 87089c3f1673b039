package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.schema.Api;

/**
 * Expires a delegation token, immediately or after a given period.
 *
 * <p>API key 40, versions 0 to 2, flexible since version 2. Sent by admin clients.
 */
public final class ExpireDelegationToken {

  private ExpireDelegationToken() {}

  /**
   * The ExpireDelegationToken request.
   *
   * @param hmac the delegation token's HMAC, which is its secret
   * @param expiryTimePeriodMs the time from now until the token expires; a negative value expires
   *     it immediately
   */
  @Api(ApiKey.EXPIRE_DELEGATION_TOKEN)
  public record Request(Bytes hmac, long expiryTimePeriodMs) {}

  /**
   * The ExpireDelegationToken response.
   *
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param expiryTimestampMs when the token expires, in epoch milliseconds
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   */
  @Api(ApiKey.EXPIRE_DELEGATION_TOKEN)
  public record Response(short errorCode, long expiryTimestampMs, int throttleTimeMs) {}
}
