package io.castellan.server.kafkaclient;

import io.castellan.kafka.protocol.ApiKey;
import java.io.IOException;

/** A request got no response. The message names the broker and the cause. */
public final class BrokerException extends IOException {
  private static final long serialVersionUID = 1L;

  /** Why there was no response. */
  public enum Kind {
    /** The connection has ended. The request may still have been executed. */
    NO_RESPONSE,
    /** The broker is silent. The request may still be executed. */
    TIMED_OUT,
    /** The connection could not be opened, and was not refused either. */
    UNREACHABLE,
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

  public Kind kind() {
    return kind;
  }

  /** Returns the API that failed, which is ApiVersions if the versions could not be negotiated. */
  public ApiKey api() {
    return api;
  }
}
