package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Since;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Describes delegation tokens.
 *
 * <p>API key 41, versions 0 to 3, flexible since version 2. Sent by admin clients.
 */
public final class DescribeDelegationToken {

  private DescribeDelegationToken() {}

  /**
   * The DescribeDelegationToken request.
   *
   * @param owners the owners whose tokens to describe, or null for all
   */
  @Api(ApiKey.DESCRIBE_DELEGATION_TOKEN)
  public record Request(@Nullable List<Owner> owners) {

    /**
     * A principal that owns delegation tokens.
     *
     * @param principalType the principal type, such as User
     */
    public record Owner(String principalType, String principalName) {}
  }

  /**
   * The DescribeDelegationToken response.
   *
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   */
  @Api(ApiKey.DESCRIBE_DELEGATION_TOKEN)
  public record Response(
      short errorCode, List<DescribedDelegationToken> tokens, int throttleTimeMs) {

    /**
     * A delegation token in the DescribeDelegationToken response.
     *
     * @param principalType the principal type, such as User
     * @param tokenRequesterPrincipalType the type of the principal that requested the token
     * @param tokenRequesterPrincipalName the name of the principal that requested the token
     * @param issueTimestamp when the token was issued, in epoch milliseconds
     * @param expiryTimestamp when the token expires, in epoch milliseconds
     * @param maxTimestamp when the token can no longer be renewed, in epoch milliseconds
     * @param hmac the delegation token's HMAC, which is its secret
     * @param renewers the other principals that may renew the token
     */
    public record DescribedDelegationToken(
        String principalType,
        String principalName,
        @Since(3) String tokenRequesterPrincipalType,
        @Since(3) String tokenRequesterPrincipalName,
        long issueTimestamp,
        long expiryTimestamp,
        long maxTimestamp,
        String tokenId,
        Bytes hmac,
        List<DescribedDelegationTokenRenewer> renewers) {}

    /**
     * A principal that may renew the delegation token.
     *
     * @param principalType the principal type, such as User
     */
    public record DescribedDelegationTokenRenewer(String principalType, String principalName) {}
  }
}
