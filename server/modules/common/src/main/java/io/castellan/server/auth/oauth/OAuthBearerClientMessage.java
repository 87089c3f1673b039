package io.castellan.server.auth.oauth;

import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The first message of an OAUTHBEARER client (RFC 7628, section 3.1).
 *
 * @param authorizationId the identity that the client requests, or empty for the token's own
 */
record OAuthBearerClientMessage(String authorizationId, String token) {
  /**
   * The byte that separates the fields of an OAUTHBEARER message. A message with only this byte
   * acknowledges the server's error challenge.
   */
  static final String SEPARATOR = "\u0001";

  private static final Pattern GS2_HEADER = Pattern.compile("n,(?:a=([^,]*))?,");
  private static final Pattern TOKEN = Pattern.compile("auth=(?i:bearer) ++(.+)");

  /**
   * Parses the client's first OAUTHBEARER message, or returns null if it is malformed. SASL
   * extensions (KIP-342) are ignored.
   */
  static @Nullable OAuthBearerClientMessage parse(byte[] message) {
    String[] fields = new String(message, StandardCharsets.UTF_8).split(SEPARATOR, -1);
    Matcher header = GS2_HEADER.matcher(fields[0]);
    if (!header.matches()) {
      return null;
    }
    for (String field : fields) {
      Matcher token = TOKEN.matcher(field);
      if (token.matches()) {
        String requested = Objects.requireNonNullElse(header.group(1), "");
        return new OAuthBearerClientMessage(
            requested.replace("=2C", ",").replace("=3D", "="), token.group(1));
      }
    }
    return null;
  }

  /**
   * Encodes the client's first OAUTHBEARER message. It has no authorization id, so the client
   * authenticates as the token's principal.
   */
  static byte[] encode(String token, Map<String, String> extensions) {
    StringBuilder message = new StringBuilder("n,," + SEPARATOR + "auth=Bearer " + token);
    extensions.forEach((name, value) -> message.append(SEPARATOR + name + "=" + value));
    return (message + SEPARATOR + SEPARATOR).getBytes(StandardCharsets.UTF_8);
  }

  /** Returns a string for logging. It omits the OAuth bearer token, which is a secret. */
  @Override
  public String toString() {
    return "OAuthBearerClientMessage[" + authorizationId + "]";
  }
}
