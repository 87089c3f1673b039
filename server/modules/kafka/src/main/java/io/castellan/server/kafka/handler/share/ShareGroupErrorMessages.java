package io.castellan.server.kafka.handler.share;

import io.castellan.kafka.protocol.ErrorCode;
import org.jspecify.annotations.Nullable;

/** Error messages for share group requests, as the admin tools display them. */
final class ShareGroupErrorMessages {
  private ShareGroupErrorMessages() {}

  /** Returns the message for an error, or null if the error code is sufficient. */
  static @Nullable String message(String groupId, ErrorCode error) {
    return error == ErrorCode.GROUP_ID_NOT_FOUND ? "Group " + groupId + " not found." : null;
  }
}
