package io.castellan.server.ops.groups;

import io.castellan.kafka.protocol.ErrorCode;

/**
 * Why something about a group could not be read.
 *
 * @param subject what is missing, such as {@code group billing}
 * @param message a sentence for people, which groups with the same failure may share
 */
public record GroupFailure(String subject, ErrorCode error, String message) {
  /** Returns the failure of a server that has not responded. */
  static GroupFailure unavailable(String message) {
    return new GroupFailure(
        "some groups (" + message + ")", ErrorCode.COORDINATOR_NOT_AVAILABLE, message);
  }
}
