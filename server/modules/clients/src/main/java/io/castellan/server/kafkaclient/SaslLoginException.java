package io.castellan.server.kafkaclient;

import javax.security.sasl.SaslException;

/** Thrown when a broker rejects the client's SASL credentials. */
public final class SaslLoginException extends SaslException {
  private static final long serialVersionUID = 1L;

  SaslLoginException(String message) {
    super(message);
  }
}
