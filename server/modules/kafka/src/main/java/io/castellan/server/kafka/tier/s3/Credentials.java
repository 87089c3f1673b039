package io.castellan.server.kafka.tier.s3;

import java.io.IOException;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import org.jspecify.annotations.Nullable;

/**
 * AWS's keys.
 *
 * @param sessionToken empty unless the keys are temporary
 */
record Credentials(String accessKey, String secretKey, String sessionToken, long expiresAtMs) {
  static final long NEVER = Long.MAX_VALUE;

  /** For requests that are not signed. */
  static final Credentials ANONYMOUS = new Credentials("", "", "", NEVER);

  /** Checks what a source gave. A null or empty token or expiry time means that there is none. */
  static Credentials of(
      @Nullable String accessKey,
      @Nullable String secretKey,
      @Nullable String sessionToken,
      @Nullable String expiration)
      throws IOException {
    if (accessKey == null || accessKey.isBlank() || secretKey == null || secretKey.isBlank()) {
      throw S3Exception.permanent("the access key or the secret key is missing");
    }
    try {
      return new Credentials(
          accessKey.strip(),
          secretKey.strip(),
          sessionToken == null ? "" : sessionToken.strip(),
          expiration == null || expiration.isEmpty()
              ? NEVER
              : OffsetDateTime.parse(expiration).toInstant().toEpochMilli());
    } catch (DateTimeParseException | ArithmeticException e) {
      throw S3Exception.permanent("the expiry time is invalid");
    }
  }

  String[] secrets() {
    return new String[] {sessionToken, secretKey, accessKey};
  }

  @Override
  public String toString() {
    return "[hidden]";
  }
}
