package io.castellan.server.kafka.broker;

import io.castellan.kafka.protocol.schema.Codecs;
import io.castellan.server.config.Endpoint;
import io.castellan.server.config.SocketLimits;
import io.castellan.server.kafka.network.KafkaApiHandlerRegistry;
import io.castellan.server.kafka.network.KafkaListener;
import io.castellan.server.kafka.network.ListenerContext;
import io.castellan.server.kafka.security.runtime.ListenerSecurityManager;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.net.SharedPort;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Binds listeners that share the broker's socket options, request handlers and limits. */
final class KafkaListenerFactory {
  private final SocketLimits sockets;
  private final NettyTransport transport;
  private final KafkaApiHandlerRegistry handlers;
  private final Codecs codecs;
  private final ListenerSecurityManager security;
  private final ListenerContext context;
  private final @Nullable SharedPort sharedPort;

  KafkaListenerFactory(
      SocketLimits sockets,
      NettyTransport transport,
      KafkaApiHandlerRegistry handlers,
      Codecs codecs,
      ListenerSecurityManager security,
      ListenerContext context,
      @Nullable SharedPort sharedPort) {
    this.sockets = sockets;
    this.transport = transport;
    this.handlers = handlers;
    this.codecs = codecs;
    this.security = security;
    this.context = context;
    this.sharedPort = sharedPort;
  }

  /**
   * Binds a listener to its port. Connections wait until {@link KafkaListener#accept} is called.
   *
   * @throws IOException if the port cannot be bound; the message names the address
   */
  KafkaListener bind(Endpoint endpoint) throws IOException {
    return KafkaListener.bind(
        KafkaListener.Config.of(
            endpoint, sockets, () -> security.authConfig(endpoint.name()), sharedPort),
        transport,
        handlers,
        codecs,
        context);
  }
}
