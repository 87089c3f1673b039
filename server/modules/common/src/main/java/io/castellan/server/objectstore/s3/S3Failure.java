package io.castellan.server.objectstore.s3;

import static java.util.Objects.requireNonNullElse;

import io.castellan.server.objectstore.StoreConfig;
import java.io.IOException;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.util.List;
import java.util.Set;
import javax.net.ssl.SSLPeerUnverifiedException;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.awscore.exception.AwsServiceException;

/** A failure for which it is known whether a retry may help. Any other I/O error is retried. */
final class S3Failure extends IOException {
  private static final long serialVersionUID = 1L;
  private static final int MAX_MESSAGE_CHARS = 2_000;

  static final String CHECK_ENDPOINT =
      "Check the endpoint, and whether it needs "
          + StoreConfig.fullName("s3.path.style.access.enabled")
          + "=true";

  private static final Set<String> TRANSIENT =
      Set.of(
          "BadDigest",
          "ExpiredToken",
          "IncompleteBody",
          "InternalError",
          "OperationAborted",
          "RequestTimeout",
          "ServiceUnavailable",
          "TokenRefreshRequired");

  private final String code;
  private final boolean retriable;

  private S3Failure(String message, String code, boolean retriable) {
    super(message);
    this.code = code;
    this.retriable = retriable;
  }

  static S3Failure permanent(String message) {
    return new S3Failure(message, "", false);
  }

  /** Returns the failure that S3 reports only if a range starts after the object's end. */
  static S3Failure invalidRange() {
    return new S3Failure("the object ends before the range", "InvalidRange", false);
  }

  /** Describes what the SDK threw. The cause is dropped, because a server may repeat a secret. */
  static S3Failure of(Exception thrown, List<String> secrets) {
    if (thrown instanceof AwsServiceException response && response.awsErrorDetails() != null) {
      return ofResponse(response, secrets);
    }
    Throwable io = null;
    for (Throwable cause = thrown; cause != null; cause = cause.getCause()) {
      if (cause instanceof S3Failure known) {
        return known;
      }
      if (cause instanceof CertificateException || cause instanceof SSLPeerUnverifiedException) {
        return permanent(
            "the server's certificate is not accepted ("
                + cause.getMessage()
                + "). Check the endpoint's name, and add its CA to the JVM's trust store");
      }
      if (io == null && cause instanceof IOException) {
        io = cause;
      }
    }
    Throwable shown = io == null ? thrown : io;
    String text = clean(requireNonNullElse(shown.getMessage(), shown.toString()), secrets);
    return new S3Failure(
        io instanceof UnknownHostException
            ? "unknown host (" + text + "). " + CHECK_ENDPOINT
            : text,
        "",
        io != null);
  }

  private static S3Failure ofResponse(AwsServiceException response, List<String> secrets) {
    AwsErrorDetails error = response.awsErrorDetails();
    int status = response.statusCode();
    String code = requireNonNullElse(error.errorCode(), "");
    String text =
        code.isEmpty() || error.errorMessage() == null ? code : code + ": " + error.errorMessage();
    String remedy =
        switch (code) {
          case "NoSuchBucket" -> ". Create it, or check " + StoreConfig.fullName("s3.bucket.name");
          case "PermanentRedirect", "AuthorizationHeaderMalformed" ->
              ". Set "
                  + StoreConfig.fullName("s3.region")
                  + " to "
                  + error
                      .sdkHttpResponse()
                      .firstMatchingHeader("x-amz-bucket-region")
                      .orElse("the bucket's region");
          case "RequestTimeTooSkewed" -> ". Correct this host's clock";
          case "InvalidAccessKeyId", "SignatureDoesNotMatch" -> ". Check the broker's credentials";
          default -> status == 407 ? ". Check the proxy's user and password" : "";
        };
    return new S3Failure(
        clean(text, secrets) + (text.isEmpty() ? "" : " ") + "(HTTP " + status + ")" + remedy,
        code,
        (status >= 500 && status != 501)
            || status == 408
            || TRANSIENT.contains(code)
            || response.isThrottlingException()
            // The SDK signs the next request with the server's time.
            || response.isClockSkewException());
  }

  private static String clean(String message, List<String> secrets) {
    String text = message;
    for (String secret : secrets) {
      text = text.replace(secret, "[hidden]");
    }
    return text.substring(0, Math.min(text.length(), MAX_MESSAGE_CHARS))
        .replaceAll("\\p{Cntrl}", " ");
  }

  /** Returns whether a failure is a response with one of S3's error codes. */
  static boolean hasCode(IOException failure, String... codes) {
    return failure instanceof S3Failure s3 && List.of(codes).contains(s3.code);
  }

  boolean isRetriable() {
    return retriable;
  }
}
