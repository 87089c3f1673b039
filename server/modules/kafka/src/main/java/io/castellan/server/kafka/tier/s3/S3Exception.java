package io.castellan.server.kafka.tier.s3;

import io.castellan.server.kafka.tier.store.StoreConfig;
import java.io.IOException;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A failure for which it is known whether a retry may help. Any other I/O error is retried. */
final class S3Exception extends IOException {
  private static final long serialVersionUID = 1L;
  private static final int MAX_MESSAGE_CHARS = 500;

  private static final Set<String> TRANSIENT =
      Set.of(
          "BadDigest",
          "IDPCommunicationError",
          "IncompleteBody",
          "InternalError",
          "OperationAborted",
          "RequestTimeout",
          "ServiceUnavailable",
          "SlowDown",
          "Throttling");
  private static final Set<String> EXPIRED = Set.of("ExpiredToken", "TokenRefreshRequired");
  private static final Set<String> REJECTED =
      Set.of("InvalidAccessKeyId", "InvalidToken", "SignatureDoesNotMatch");

  private final String code;
  private final boolean retriable;

  private S3Exception(String message, String code, boolean retriable) {
    super(message);
    this.code = code;
    this.retriable = retriable;
  }

  static S3Exception permanent(String message) {
    return new S3Exception(message, "", false);
  }

  /** Returns the failure that S3 reports only if a range starts after the object's end. */
  static S3Exception invalidRange() {
    return new S3Exception("the object ends before the range", "InvalidRange", false);
  }

  /** Describes a response with an error status, whose body need not be AWS's XML. */
  static S3Exception of(HttpTransport.Response response, String... secrets) {
    Xml error;
    try {
      Xml root = Xml.parse(response.text());
      error = root.name().equals("Error") ? root : root.child("Error");
    } catch (IOException notXml) {
      error = Xml.ABSENT;
    }
    return of(response.status(), error, response.headers().get("x-amz-bucket-region"), secrets);
  }

  /** Describes an Error element. Its other children may repeat the request's session token. */
  static S3Exception of(int status, Xml error, @Nullable String region, String... secrets) {
    String code = error.text("Code");
    String text = (code + " " + error.text("Message")).strip().replaceFirst(" ", ": ");
    for (String secret : secrets) {
      text = secret.isEmpty() ? text : text.replace(secret, "[hidden]");
    }
    text = text.substring(0, Math.min(text.length(), MAX_MESSAGE_CHARS));
    return new S3Exception(
        (text + " (HTTP " + status + ")" + remedy(code, region))
            .replaceAll("\\p{Cntrl}", " ")
            .strip(),
        code,
        (status >= 500 && status != 501)
            || status == 408
            || status == 429
            || TRANSIENT.contains(code)
            || EXPIRED.contains(code));
  }

  private static String remedy(String code, @Nullable String region) {
    return switch (code) {
      case "NoSuchBucket" -> ". Create it, or check " + StoreConfig.fullName("s3.bucket.name");
      case "PermanentRedirect", "AuthorizationHeaderMalformed" ->
          ". Set "
              + StoreConfig.fullName("s3.region")
              + " to "
              + (region == null ? "the bucket's region" : region);
      case "RequestTimeTooSkewed" -> ". Correct this host's clock";
      case "InvalidAccessKeyId", "SignatureDoesNotMatch" -> ". Check the broker's credentials";
      default -> "";
    };
  }

  /** Returns whether a failure is a response with one of S3's error codes. */
  static boolean hasCode(IOException failure, String code) {
    return failure instanceof S3Exception s3 && s3.code.equals(code);
  }

  boolean isRetriable() {
    return retriable;
  }

  boolean rejectsCredentials() {
    return EXPIRED.contains(code) || REJECTED.contains(code);
  }
}
