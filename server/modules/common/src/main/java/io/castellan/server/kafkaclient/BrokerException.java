package io.castellan.server.kafkaclient;

import io.castellan.kafka.protocol.ApiKey;
import java.io.IOException;

/** A request got no response. The message names the broker and the cause. */
public final class BrokerException extends IOException {
  private static final long serialVersionUID = 1L;

  static final String UNREACHABLE = "cannot be reached: ";
  static final String TIMED_OUT = "no response to ";

  /** Why there was no response. */
  public enum Kind {
    /** The request may still have been executed. */
    NO_RESPONSE,
    /** The broker's process is down. */
    CONNECTION_REFUSED,
    AUTHENTICATION_FAILED,
    /** The request cannot be encoded, for example because a string is too long. */
    INVALID_REQUEST,
    /** The response exceeds {@link BrokerClientConfig#maxResponseBytes}. */
    RESPONSE_TOO_LARGE,
    UNSUPPORTED_VERSION
  }

  private final Kind kind;
  private final ApiKey api;

  BrokerException(Kind kind, ApiKey api, String message) {
    super(message);
    this.kind = kind;
    this.api = api;
  }

  @Override
  public String getMessage() {
    return String.valueOf(super.getMessage());
  }

  /** Returns whether the connection could not be opened or the request has timed out. */
  boolean isSilence() {
    return getMessage().contains(UNREACHABLE)
        || getMessage().contains(TIMED_OUT)
        || getMessage().contains("handshake timed out");
  }

  public Kind kind() {
    return kind;
  }

  /** Returns the API that failed, which is ApiVersions if the versions could not be negotiated. */
  public ApiKey api() {
    return api;
  }
}
