package io.castellan.server.console.web;

import java.io.IOException;
import java.util.Base64;

/** Reads the user name to display and log from a JSON Web Token that a broker has accepted. */
final class JwtUserNameReader {
  private static final String UNKNOWN = "(token)";

  private JwtUserNameReader() {}

  static String of(String token) {
    String[] parts = token.split("\\.", -1);
    try {
      return parts.length < 2
          ? UNKNOWN
          : ConsoleJsonMapper.MAPPER
              .readTree(Base64.getUrlDecoder().decode(parts[1]))
              .path("sub")
              .asText(UNKNOWN);
    } catch (IOException | IllegalArgumentException notJwt) {
      return UNKNOWN;
    }
  }
}
