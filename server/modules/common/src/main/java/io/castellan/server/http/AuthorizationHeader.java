package io.castellan.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Base64;
import org.jspecify.annotations.Nullable;

/** Reads and writes Basic credentials (RFC 7617, in UTF-8), and reads bearer tokens (RFC 6750). */
public final class AuthorizationHeader {
  /** Basic credentials. Either part may be empty. */
  public record Basic(String user, String password) {
    @Override
    public String toString() {
      return user;
    }
  }

  private AuthorizationHeader() {}

  /** Returns the header for {@code user:password}. */
  public static String basic(String credentials) {
    return "Basic " + Base64.getEncoder().encodeToString(credentials.getBytes(UTF_8));
  }

  /** Returns null if the header has another scheme or is malformed. */
  public static @Nullable Basic parseBasic(String header) {
    try {
      String[] pair =
          new String(Base64.getDecoder().decode(value("Basic", header)), UTF_8).split(":", 2);
      return pair.length == 2 ? new Basic(pair[0], pair[1]) : null;
    } catch (IllegalArgumentException notBase64) {
      return null;
    }
  }

  /** Returns the token, or an empty string if the header has none. */
  public static String parseBearer(String header) {
    return value("Bearer", header);
  }

  private static String value(String scheme, String header) {
    String[] parts = header.strip().split("[ \t]+", 2);
    return parts.length == 2 && parts[0].equalsIgnoreCase(scheme) ? parts[1] : "";
  }
}
