package io.castellan.server.tls;

import java.security.cert.X509Certificate;
import org.jspecify.annotations.Nullable;

/**
 * Receives the start and the outcome of a connection's TLS handshake, on its event loop and before
 * any application data is read.
 */
public interface TlsHandshakeListener {
  /** A listener that ignores all events. */
  TlsHandshakeListener NO_OP =
      new TlsHandshakeListener() {
        @Override
        public void onSuccess(@Nullable X509Certificate certificate) {}

        @Override
        public void onFailure() {}
      };

  /**
   * Called when a handshake starts. Returns false to close the connection, for example when too
   * many handshakes are in progress.
   */
  default boolean onBegin() {
    return true;
  }

  /**
   * Called when the handshake succeeds.
   *
   * @param certificate the peer's trusted certificate, or null if it presented none
   */
  void onSuccess(@Nullable X509Certificate certificate);

  /** Called when the handshake fails. The reason has been logged, and the connection is closed. */
  void onFailure();

  /** Called instead if the peer has just disconnected, as one does that only tests the port. */
  default void onAbandoned() {
    onFailure();
  }
}
