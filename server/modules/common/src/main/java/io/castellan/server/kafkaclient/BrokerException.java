package io.castellan.server.kafkaclient;

import io.castellan.kafka.protocol.ApiKey;
import java.io.IOException;

/** A request of a {@link BlockingKafkaClient} that got no response. */
public final class BrokerException extends IOException {
  private static final long serialVersionUID = 1L;

  /** The failures of {@link BrokerResponseCallback}, and a broker that lacks the API version. */
  public enum Kind {
    NO_RESPONSE,
    CONNECTION_REFUSED,
    AUTHENTICATION_FAILED,
    INVALID_REQUEST,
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

  public Kind kind() {
    return kind;
  }

  /** Returns the API that failed, which is ApiVersions if the versions could not be negotiated. */
  public ApiKey api() {
    return api;
  }
}
