package io.castellan.server.console.web;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.castellan.server.ops.ApiJson;
import java.io.IOException;
import java.util.Base64;
import java.util.HashSet;
import java.util.Set;

/** Reads the user's name from a JSON Web Token that a broker has accepted. */
final class JwtUserNameReader {
  private static final String UNKNOWN = "(token)";

  private JwtUserNameReader() {}

  /**
   * Returns the token's {@code sub} claim, or a placeholder if there is none, as the user name to
   * display and log.
   */
  static String of(String token) {
    return claims(token).path("sub").asText(UNKNOWN);
  }

  /**
   * Returns the values of all claims, because a broker can take the principal's name from any of
   * them ({@code sasl.oauthbearer.sub.claim.name}). Returns none if the token is not a JWT.
   */
  static Set<String> possibleNames(String token) {
    Set<String> names = new HashSet<>();
    addValues(claims(token), names);
    return names;
  }

  private static void addValues(JsonNode claim, Set<String> names) {
    if (claim.isValueNode()) {
      names.add(claim.asText());
      names.add(claim.asText().trim());
    }
    claim.forEach(nested -> addValues(nested, names));
  }

  private static JsonNode claims(String token) {
    String[] parts = token.split("\\.", -1);
    try {
      JsonNode claims =
          ApiJson.MAPPER.readTree(Base64.getUrlDecoder().decode(parts.length < 2 ? "" : parts[1]));
      return claims.isObject() ? claims : MissingNode.getInstance();
    } catch (IOException | IllegalArgumentException notJwt) {
      return MissingNode.getInstance();
    }
  }
}
