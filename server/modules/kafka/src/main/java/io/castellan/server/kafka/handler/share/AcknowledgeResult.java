package io.castellan.server.kafka.handler.share;

import io.castellan.kafka.protocol.ErrorCode;
import org.jspecify.annotations.Nullable;

/** The outcome of a member's acknowledgements for one partition. */
record AcknowledgeResult(ErrorCode error, @Nullable String message) {
  static final AcknowledgeResult NONE = of(ErrorCode.NONE);
  static final AcknowledgeResult RENEWAL_DISABLED =
      new AcknowledgeResult(
          ErrorCode.INVALID_RECORD_STATE,
          "Renewing acquisition locks is not enabled for the group.");

  static AcknowledgeResult of(ErrorCode error) {
    return new AcknowledgeResult(
        error,
        error == ErrorCode.INVALID_RECORD_STATE
            ? "The offset cannot be acknowledged. The offset is not acquired."
            : null);
  }
}
