package io.castellan.server.auth;

import javax.security.sasl.SaslException;

/** A SASL mechanism that a server offers. Immutable and thread-safe. */
public interface SaslServerMechanism {
  /** Returns the SASL mechanism name, such as {@code DIGEST-MD5}. */
  String name();

  /**
   * Starts the SASL authentication of one client.
   *
   * @throws SaslException if the server side cannot be initialized
   */
  SaslServerExchange newExchange() throws SaslException;
}
