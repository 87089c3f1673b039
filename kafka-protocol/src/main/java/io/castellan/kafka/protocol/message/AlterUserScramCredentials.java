package io.castellan.kafka.protocol.message;

import io.castellan.kafka.protocol.ApiKey;
import io.castellan.kafka.protocol.Bytes;
import io.castellan.kafka.protocol.schema.Api;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Creates, updates or deletes SCRAM credentials. The client sends the salted password.
 *
 * <p>API key 51, version 0, flexible since version 0. Sent by admin clients.
 */
public final class AlterUserScramCredentials {

  private AlterUserScramCredentials() {}

  /**
   * The AlterUserScramCredentials request.
   *
   * @param deletions the credentials to delete
   * @param upsertions the credentials to add or replace
   */
  @Api(ApiKey.ALTER_USER_SCRAM_CREDENTIALS)
  public record Request(
      List<ScramCredentialDeletion> deletions, List<ScramCredentialUpsertion> upsertions) {

    /**
     * A SCRAM credential to delete.
     *
     * @param mechanism 1 for SCRAM-SHA-256, 2 for SCRAM-SHA-512
     */
    public record ScramCredentialDeletion(String name, byte mechanism) {}

    /**
     * A SCRAM credential to add or replace.
     *
     * @param mechanism 1 for SCRAM-SHA-256, 2 for SCRAM-SHA-512
     * @param iterations the SCRAM iteration count
     * @param salt the random salt used to hash the password
     * @param saltedPassword the hashed password; the password itself is never sent
     */
    public record ScramCredentialUpsertion(
        String name, byte mechanism, int iterations, Bytes salt, Bytes saltedPassword) {}
  }

  /**
   * The AlterUserScramCredentials response.
   *
   * @param throttleTimeMs the time for which the client is throttled because of a quota violation,
   *     or 0
   * @param results one result per requested item
   */
  @Api(ApiKey.ALTER_USER_SCRAM_CREDENTIALS)
  public record Response(int throttleTimeMs, List<Result> results) {

    /**
     * The result for one user.
     *
     * @param errorCode the {@code ErrorCode}, or 0 on success
     * @param errorMessage the error message, or null
     */
    public record Result(String user, short errorCode, @Nullable String errorMessage) {}
  }
}
