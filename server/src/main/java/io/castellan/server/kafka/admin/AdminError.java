package io.castellan.server.kafka.admin;

import io.castellan.kafka.protocol.ErrorCode;
import org.jspecify.annotations.Nullable;

/**
 * Why something asked for is not done.
 *
 * @param code the protocol's error
 * @param message for people; null when the code says it all
 */
public record AdminError(ErrorCode code, @Nullable String message) {
  /** A message may quote the request, and must fit the protocol's 32,767 bytes in any encoding. */
  private static final int MAX_MESSAGE_CHARS = 10_000;

  /** Shortens a message that is too long. */
  public AdminError {
    if (message != null && message.length() > MAX_MESSAGE_CHARS) {
      message = message.substring(0, MAX_MESSAGE_CHARS) + "...";
    }
  }

  /** The error of a write to ZooKeeper, with words where its code has none of its own. */
  public static AdminError of(ErrorCode code) {
    return new AdminError(
        code,
        code == ErrorCode.POLICY_VIOLATION
            ? "More than ZooKeeper keeps in one znode (jute.maxbuffer)."
            : null);
  }
}
