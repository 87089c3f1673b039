package io.castellan.server.auth;

import java.util.concurrent.CompletionStage;
import javax.security.sasl.SaslException;
import org.jspecify.annotations.Nullable;

/** A SASL mechanism that a server offers. Thread-safe. */
public interface SaslServerMechanism {
  /** Returns the SASL mechanism name, such as {@code DIGEST-MD5}. */
  String name();

  /**
   * Starts the SASL authentication of one client.
   *
   * @throws SaslException if the server side cannot be initialized
   */
  SaslServerExchange newExchange() throws SaslException;

  /**
   * Starts loading what is needed to evaluate a client's token, such as a signing key. Never
   * blocks.
   *
   * @return a stage that completes when the token should be evaluated, or null if it can be
   *     evaluated now
   */
  default @Nullable CompletionStage<?> prepare(byte[] token) {
    return null;
  }

  /** Stops the mechanism's background work. */
  default void close() {}
}
