package io.castellan.server.auth;

import javax.security.sasl.SaslException;

/** An authentication failure with a message for the client that differs from the logged one. */
public final class SaslAuthenticationException extends SaslException {
  private static final long serialVersionUID = 1L;

  private final String clientMessage;

  /**
   * Creates the exception.
   *
   * @param reason the cause, for the log only
   * @param clientMessage the error message of the SaslAuthenticate response
   */
  public SaslAuthenticationException(String reason, String clientMessage) {
    super(reason);
    this.clientMessage = clientMessage;
  }

  public String clientMessage() {
    return clientMessage;
  }
}
