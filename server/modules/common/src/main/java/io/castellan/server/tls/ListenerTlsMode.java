package io.castellan.server.tls;

import io.netty.channel.Channel;
import org.jspecify.annotations.Nullable;

/**
 * The TLS mode of a listening port: TLS only, or both TLS and plaintext (port unification).
 * Thread-safe.
 */
public final class ListenerTlsMode {
  private final TlsContext tls;
  private final @Nullable Runnable onPlain;

  /**
   * Creates the TLS handling for a listening port.
   *
   * @param allowPlaintext whether the port also accepts plaintext connections
   */
  public ListenerTlsMode(TlsContext tls, boolean allowPlaintext) {
    this(tls, allowPlaintext ? () -> {} : null);
  }

  /**
   * Creates the TLS handling for a port that may also accept plaintext connections.
   *
   * @param onPlain called on the event loop for each plaintext connection; null to accept only TLS
   */
  public ListenerTlsMode(TlsContext tls, @Nullable Runnable onPlain) {
    this.tls = tls;
    this.onPlain = onPlain;
  }

  /** Returns the context that the port's connections use. */
  public TlsContext context() {
    return tls;
  }

  /**
   * Appends the TLS handlers to a new connection's pipeline. The protocol handlers must be added
   * afterwards.
   *
   * @param handshake notified of the handshake's outcome; never called for a plaintext connection
   */
  public void prepare(Channel channel, TlsHandshakeListener handshake) {
    if (onPlain != null) {
      channel.pipeline().addLast(new PortUnificationHandler(tls, handshake, onPlain));
    } else if (handshake.onBegin()) {
      channel
          .pipeline()
          .addLast(tls.newAcceptHandler(channel))
          .addLast(new TlsHandshakeMonitor(handshake));
    } else {
      channel.close();
    }
  }
}
