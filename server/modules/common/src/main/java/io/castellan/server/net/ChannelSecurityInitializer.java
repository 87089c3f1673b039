package io.castellan.server.net;

import io.netty.channel.Channel;
import java.net.InetSocketAddress;

/**
 * Installs the security handlers of a connection, such as TLS and peer authentication. Called while
 * the pipeline is being built, before any other handler is added. Thread-safe.
 */
public interface ChannelSecurityInitializer {
  /** An initializer that adds no handlers, for plaintext connections without authentication. */
  ChannelSecurityInitializer NONE =
      new ChannelSecurityInitializer() {
        @Override
        public void onAccepted(Channel channel) {}

        @Override
        public void onConnecting(Channel channel, InetSocketAddress address) {}
      };

  /** Installs the security handlers, such as TLS, on an incoming connection. */
  void onAccepted(Channel channel);

  /**
   * Installs the security handlers, such as TLS, on an outgoing connection.
   *
   * @param address the address as configured, whose host name the peer's identity must match
   */
  void onConnecting(Channel channel, InetSocketAddress address);
}
