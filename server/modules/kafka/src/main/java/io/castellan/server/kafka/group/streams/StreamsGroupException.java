package io.castellan.server.kafka.group.streams;

import io.castellan.kafka.protocol.ErrorCode;

/** Rejects a streams group request with an error code and a message for the client. */
public final class StreamsGroupException extends Exception {
  private static final long serialVersionUID = 1;

  private final ErrorCode code;

  /** Creates an exception with an error code and a human-readable message. */
  public StreamsGroupException(ErrorCode code, String message) {
    // Omit the stack trace, because rejecting a request is a normal outcome.
    super(message, null, false, false);
    this.code = code;
  }

  /** Returns a FENCED_MEMBER_EPOCH error, which makes the member rejoin. */
  static StreamsGroupException fenced(String message) {
    return new StreamsGroupException(ErrorCode.FENCED_MEMBER_EPOCH, message);
  }

  /** Returns the protocol error code. */
  public ErrorCode code() {
    return code;
  }

  /** Returns the error message for the client; never null. */
  public String errorMessage() {
    String message = getMessage();
    return message == null ? "" : message;
  }
}
