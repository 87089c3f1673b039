package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.schema.Api;

/**
 * Renews a delegation token.
 *
 * <p>API key 39, versions 0 to 2, flexible since version 2. Sent by admin clients.
 */
public final class RenewDelegationToken {

  private RenewDelegationToken() {}

  /**
   * The RenewDelegationToken request.
   *
   * @param hmac the delegation token's HMAC, which is its secret
   * @param renewPeriodMs the renewal period, or -1 for the default
   */
  @Api(ApiKey.RENEW_DELEGATION_TOKEN)
  public record Request(Bytes hmac, long renewPeriodMs) {}

  /**
   * The RenewDelegationToken response.
   *
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param expiryTimestampMs when the token expires, in epoch milliseconds
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   */
  @Api(ApiKey.RENEW_DELEGATION_TOKEN)
  public record Response(short errorCode, long expiryTimestampMs, int throttleTimeMs) {}
}
