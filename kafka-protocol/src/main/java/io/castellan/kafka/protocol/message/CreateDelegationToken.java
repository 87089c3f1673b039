package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.schema.Api;
import io.castellan.kafka.protocol.schema.Since;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Creates a delegation token.
 *
 * <p>API key 38, versions 0 to 3, flexible since version 2. Sent by admin clients.
 */
public final class CreateDelegationToken {

  private CreateDelegationToken() {}

  /**
   * The CreateDelegationToken request.
   *
   * @param ownerPrincipalType the principal type of the token owner, or null for the caller
   * @param ownerPrincipalName the principal name of the token owner, or null for the caller
   * @param renewers the other principals that may renew the token
   * @param maxLifetimeMs the token's maximum lifetime, or -1 for the broker's default
   */
  @Api(ApiKey.CREATE_DELEGATION_TOKEN)
  public record Request(
      @Since(3) @Nullable String ownerPrincipalType,
      @Since(3) @Nullable String ownerPrincipalName,
      List<CreatableRenewers> renewers,
      long maxLifetimeMs) {

    /**
     * A principal that may renew the delegation token.
     *
     * @param principalType the principal type, such as User
     */
    public record CreatableRenewers(String principalType, String principalName) {}
  }

  /**
   * The CreateDelegationToken response.
   *
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param principalType the principal type, such as User
   * @param tokenRequesterPrincipalType the type of the principal that requested the token
   * @param tokenRequesterPrincipalName the name of the principal that requested the token
   * @param issueTimestampMs when the token was issued, in epoch milliseconds
   * @param expiryTimestampMs when the token expires, in epoch milliseconds
   * @param maxTimestampMs when the token can no longer be renewed, in epoch milliseconds
   * @param hmac the delegation token's HMAC, which is its secret
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   */
  @Api(ApiKey.CREATE_DELEGATION_TOKEN)
  public record Response(
      short errorCode,
      String principalType,
      String principalName,
      @Since(3) String tokenRequesterPrincipalType,
      @Since(3) String tokenRequesterPrincipalName,
      long issueTimestampMs,
      long expiryTimestampMs,
      long maxTimestampMs,
      String tokenId,
      Bytes hmac,
      int throttleTimeMs) {}
}
