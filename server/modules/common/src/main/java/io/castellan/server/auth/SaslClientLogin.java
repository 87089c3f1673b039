package io.castellan.server.auth;

import java.io.IOException;
import javax.security.sasl.SaslException;

/**
 * The client side of a SASL mechanism, with which this server authenticates to other servers.
 * Thread-safe.
 */
public interface SaslClientLogin {
  /** Returns the SASL mechanism name. */
  String mechanism();

  /**
   * Obtains the credential ahead of the first connection, so that a wrong config is reported at
   * startup. May block.
   */
  default void logIn() throws IOException {}

  /**
   * Starts authenticating to one server.
   *
   * @param host the server's host name or address
   * @throws SaslException if the client cannot be initialized
   */
  ClientExchange newExchange(String host) throws SaslException;

  /** The client side of one SASL authentication. Owned by its connection. */
  interface ClientExchange {
    /**
     * Returns the next token to send.
     *
     * @param challenge the server's challenge; empty on the first call
     * @throws SaslException if the challenge is invalid or the server fails to authenticate itself
     */
    byte[] evaluateChallenge(byte[] challenge) throws SaslException;

    /**
     * Returns whether the SASL client has completed its side of the authentication and has no more
     * tokens to send.
     */
    boolean isComplete();

    /** Learns that the server has rejected the credential. Never blocks. */
    default void onRejected() {}
  }
}
