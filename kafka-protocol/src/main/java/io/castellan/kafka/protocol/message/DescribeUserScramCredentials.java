package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.schema.Api;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Lists the mechanism and iteration count of users' SCRAM credentials.
 *
 * <p>API key 50, version 0, flexible since version 0. Sent by admin clients.
 */
public final class DescribeUserScramCredentials {

  private DescribeUserScramCredentials() {}

  /**
   * The DescribeUserScramCredentials request.
   *
   * @param users the users to describe; null or empty for all
   */
  @Api(ApiKey.DESCRIBE_USER_SCRAM_CREDENTIALS)
  public record Request(@Nullable List<UserName> users) {

    /** A user whose SCRAM credentials are requested. */
    public record UserName(String name) {}
  }

  /**
   * The DescribeUserScramCredentials response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param errorCode the {@code ErrorCode}, or 0 on success
   * @param errorMessage the error message, or null
   * @param results one result per requested item
   */
  @Api(ApiKey.DESCRIBE_USER_SCRAM_CREDENTIALS)
  public record Response(
      int throttleTimeMs, short errorCode, @Nullable String errorMessage, List<Result> results) {

    /**
     * The result for one user.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param errorMessage the error message, or null
     * @param credentialInfos the mechanisms that the user has credentials for
     */
    public record Result(
        String user,
        short errorCode,
        @Nullable String errorMessage,
        List<CredentialInfo> credentialInfos) {}

    /**
     * The mechanism and iteration count of one SCRAM credential.
     *
     * @param mechanism 1 for SCRAM-SHA-256, 2 for SCRAM-SHA-512
     * @param iterations the SCRAM iteration count
     */
    public record CredentialInfo(byte mechanism, int iterations) {}
  }
}
