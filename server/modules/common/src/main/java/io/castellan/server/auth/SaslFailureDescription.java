package io.castellan.server.auth;

import io.castellan.server.logging.LogMessageEscaper;
import org.jspecify.annotations.Nullable;

/** Formats a failed SASL authentication for the log. */
public final class SaslFailureDescription {
  private static final int MAX_USER_CHARS = 128;

  private SaslFailureDescription() {}

  /**
   * Formats the failure reason, the SASL mechanism and the user name for the log. The user name
   * comes from the client, so it is shortened, escaped and quoted to prevent log injection.
   *
   * @param user the claimed user name, or empty if it is unknown
   */
  public static String of(@Nullable String reason, String mechanism, String user) {
    String description = reason + " mechanism=" + mechanism;
    if (user.isEmpty()) {
      return description;
    }
    String shortened =
        user.length() > MAX_USER_CHARS ? user.substring(0, MAX_USER_CHARS) + "..." : user;
    String escaped =
        LogMessageEscaper.escape(shortened.replace("\\", "\\\\").replace("\"", "\\\""));
    return description + " user=\"" + escaped + "\"";
  }
}
