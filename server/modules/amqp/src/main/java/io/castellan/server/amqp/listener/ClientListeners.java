package io.castellan.server.amqp.listener;

import io.castellan.server.amqp.config.AmqpConfig;
import io.castellan.server.amqp.config.PluginPort;
import io.castellan.server.amqp.frontend.ClientKind;
import io.castellan.server.amqp.frontend.Connections;
import io.castellan.server.amqp.frontend.FrontEnd;
import io.castellan.server.lifecycle.Closer;
import io.castellan.server.net.NettyTransport;
import io.castellan.server.net.ServerSocketListener;
import io.castellan.server.tls.ListenerTlsMode;
import io.castellan.server.tls.TlsContext;
import io.castellan.server.tls.TlsHandshakeListener;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CopyOnWriteArrayList;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The ports of one kind of client. Its owner calls it under a lock, apart from the addresses. */
public final class ClientListeners implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(ClientListeners.class);

  private final ClientKind kind;
  private final PluginPort config;
  private final FrontEnd frontEnd;
  private final NettyTransport transport;
  private final Connections connections;
  private final int proxyTimeoutMs;
  private final Closer resources = new Closer();
  private final List<InetSocketAddress> addresses = new CopyOnWriteArrayList<>();

  /** The listeners that accept connections. */
  private final List<ServerSocketListener> listeners = new ArrayList<>();

  public ClientListeners(
      ClientKind kind,
      PluginPort config,
      FrontEnd frontEnd,
      NettyTransport transport,
      Connections connections,
      int proxyTimeoutMs) {
    this.kind = kind;
    this.config = config;
    this.frontEnd = config.web() == null ? frontEnd : new WebFrontEnd(config.web(), frontEnd);
    this.transport = transport;
    this.connections = connections;
    this.proxyTimeoutMs = proxyTimeoutMs;
  }

  /** Opens the ports that are closed, on the same numbers as before. */
  public void resume() throws IOException {
    for (int i = listeners.size(); i < config.listeners().size(); i++) {
      AmqpConfig.Listener listener = config.listeners().get(i);
      listeners.add(
          resources.add(
              listen(listener, i < addresses.size() ? addresses.get(i) : listener.address())));
      InetSocketAddress bound = listeners.get(i).address();
      if (i == addresses.size()) {
        addresses.add(bound);
      }

      // Testcontainers for Go waits for these words, with this form of the wildcard address.
      String host =
          bound.getAddress().isAnyLocalAddress() ? "::" : bound.getAddress().getHostAddress();
      log.info(
          "started {}{} listener on {}",
          kind == ClientKind.AMQP ? "" : kind.label() + " ",
          listener.tls() == null ? "TCP" : "TLS (SSL)",
          NetUtil.toSocketAddressString(host, bound.getPort()));
    }
  }

  /** Closes the ports, and leaves the connections open. */
  public void suspend() {
    listeners.forEach(ServerSocketListener::stopListening);
    listeners.clear();
  }

  private ServerSocketListener listen(AmqpConfig.Listener listener, InetSocketAddress address)
      throws IOException {
    TlsContext tls =
        listener.tls() == null
            ? null
            : TlsContext.openPreferringBoringSsl(listener.tls(), "the " + kind.label() + " port");
    return ServerSocketListener.bind(
        transport,
        address,
        config.socketOptions(),
        new ChannelInitializer<>() {
          @Override
          protected void initChannel(Channel socket) {
            if (config.proxyProtocol()) {
              ProxyHeader.await(
                  socket, proxyTimeoutMs, (peer, local) -> accept(socket, peer, local));
            } else {
              accept(
                  socket,
                  (InetSocketAddress) socket.remoteAddress(),
                  (InetSocketAddress) socket.localAddress());
            }
          }

          private void accept(Channel socket, InetSocketAddress peer, InetSocketAddress local) {
            if (tls != null) {
              expect(socket, WrongPort.TLS, peer);
              new ListenerTlsMode(tls, false).prepare(socket, TlsHandshakeListener.NO_OP);
            }
            expect(socket, config.web() == null ? kind.label() : WrongPort.HTTP, peer);
            connections.accept(kind, socket, peer, local, frontEnd);
          }

          private void expect(Channel socket, String protocol, InetSocketAddress peer) {
            // AMQP answers other protocols with its own header.
            if (kind != ClientKind.AMQP) {
              String port = kind.label() + (tls == null ? " without TLS" : " over TLS");
              socket.pipeline().addLast(new WrongPort(protocol, port, peer));
            }
          }
        });
  }

  /** Returns the bound addresses, in the order of the config's listeners. */
  public List<InetSocketAddress> addresses() {
    return List.copyOf(addresses);
  }

  /** Returns RabbitMQ's name of a listener's protocol, such as {@code https/web-mqtt}. */
  public String protocol(int index) {
    String name = kind.label().toLowerCase(Locale.ROOT).replace(' ', '-');
    boolean secure = config.listeners().get(index).tls() != null;
    return config.web() != null
        ? (secure ? "https/" : "http/") + name
        : name + (secure ? "/ssl" : "");
  }

  /** Closes the ports and their sockets. */
  @Override
  public void close() {
    resources.close();
  }
}
