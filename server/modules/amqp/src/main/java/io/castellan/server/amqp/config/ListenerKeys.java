package io.castellan.server.amqp.config;

import io.castellan.server.amqp.config.AmqpConfig.Listener;
import io.castellan.server.net.ServerSocketListener.SocketOptions;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Reads the addresses of all listeners. */
final class ListenerKeys {
  private final AmqpSettings settings;
  private final Optional<Setting> defaultHost;

  /**
   * Creates a reader whose listeners use the default host, or every interface, unless they name
   * one.
   */
  ListenerKeys(AmqpSettings settings, Optional<Setting> defaultHost) {
    this.settings = settings;
    this.defaultHost = defaultHost;
  }

  List<Listener> amqp(NodeEnvironment environment) {
    return tcp(
        "",
        () ->
            address(
                environment.get("NODE_IP_ADDRESS").filter(host -> !host.is("auto")),
                environment.get("NODE_PORT").map(Setting::port).orElse(5672)));
  }

  SocketOptions socketOptions(String prefix) {
    return new SocketOptions(
        settings.number(prefix + ".backlog", -1, 1, Integer.MAX_VALUE),
        settings.number(prefix + ".sndbuf", -1, 1, Integer.MAX_VALUE),
        settings.number(prefix + ".recbuf", -1, 1, Integer.MAX_VALUE),
        settings.flag(prefix + ".keepalive", true));
  }

  /** Returns the listeners of a WebSocket plug-in. A secure one does not replace the plain one. */
  List<Listener> web(String prefix, int plainPort, int securePort) {
    List<Listener> listeners = new ArrayList<>();
    webAddress(prefix + ".tcp", settings.get(prefix + ".port", prefix + ".tcp.port"), plainPort)
        .ifPresent(address -> listeners.add(new Listener(address, null)));
    String ssl = prefix + ".ssl";
    TlsOptions tls = new TlsOptions(settings, ssl);
    Optional<InetSocketAddress> secure = webAddress(ssl, settings.get(ssl + ".port"), securePort);
    Optional<Setting> cause = settings.get(ssl + ".port", ssl + ".listener", ssl + ".certfile");
    if (secure.isPresent() && cause.isPresent()) {
      listeners.add(new Listener(secure.get(), tls.forListener(cause.get())));
    }
    return List.copyOf(listeners);
  }

  /** Reads {@code listener}, which is an address or none, and the keys that override its parts. */
  private Optional<InetSocketAddress> webAddress(
      String prefix, Optional<Setting> port, int defaultPort) {
    Optional<Setting> host = settings.get(prefix + ".ip");
    Optional<Setting> listener = settings.get(prefix + ".listener");
    if (listener.isPresent() && listener.get().is("none")) {
      return Optional.empty();
    }
    InetSocketAddress base =
        listener.map(this::address).orElseGet(() -> address(host, defaultPort));
    int number = port.map(Setting::port).orElse(base.getPort());
    return Optional.of(
        host.isPresent()
            ? address(host, number)
            : new InetSocketAddress(base.getAddress(), number));
  }

  List<Listener> tcp(String prefix, Supplier<InetSocketAddress> fallback) {
    List<Listener> listeners = new ArrayList<>();
    Collection<Setting> plain = settings.below(prefix + "listeners.tcp").values();
    if (!settings.isNone(prefix + "listeners.tcp")) {
      plain.forEach(setting -> listeners.add(new Listener(address(setting), null)));
      if (plain.isEmpty()) {
        listeners.add(new Listener(fallback.get(), null));
      }
    }
    TlsOptions tls = new TlsOptions(settings, "ssl_options");
    Collection<Setting> secure = settings.below(prefix + "listeners.ssl").values();
    if (!settings.isNone(prefix + "listeners.ssl")) {
      secure.forEach(
          setting -> listeners.add(new Listener(address(setting), tls.forListener(setting))));
    }
    return List.copyOf(listeners);
  }

  List<Listener> management() {
    List<Listener> listeners = http("management", 15671);
    // The keys of RabbitMQ 3.7, which many files still have.
    Optional<Setting> port = settings.get("management.listener.port");
    Optional<Setting> host = settings.get("management.listener.ip");
    Optional<Setting> secure = settings.get("management.listener.ssl").filter(Setting::flag);
    TlsOptions tls = new TlsOptions(settings, "management.listener.ssl_opts");
    if (port.isPresent() || host.isPresent() || secure.isPresent()) {
      Listener legacy =
          new Listener(
              address(host, port.map(Setting::port).orElse(15672)),
              secure.map(tls::forListener).orElse(null));
      int number = legacy.address().getPort();
      if (listeners.stream().noneMatch(listener -> listener.address().getPort() == number)) {
        listeners.add(legacy);
      }
    }
    return listeners.isEmpty() ? plainDefault("management", 15672) : List.copyOf(listeners);
  }

  List<Listener> prometheus() {
    List<Listener> listeners = http("prometheus", 15691);
    if (settings.isNone("prometheus.tcp.listener")) {
      return listeners.stream().filter(listener -> listener.tls() != null).toList();
    }
    return listeners.isEmpty() ? plainDefault("prometheus", 15692) : List.copyOf(listeners);
  }

  private List<Listener> http(String prefix, int defaultSecurePort) {
    List<Listener> listeners = new ArrayList<>();
    Optional<Setting> plainHost = settings.get(prefix + ".tcp.ip");
    Optional<Setting> secureHost = settings.get(prefix + ".ssl.ip");
    TlsOptions tls = new TlsOptions(settings, prefix + ".ssl");
    settings
        .get(prefix + ".tcp.port")
        .ifPresent(port -> listeners.add(new Listener(address(plainHost, port.port()), null)));
    Optional<Setting> securePort = settings.get(prefix + ".ssl.port");
    securePort
        .or(() -> settings.get(prefix + ".ssl.certfile"))
        .ifPresent(setting -> {
          int port = securePort.map(Setting::port).orElse(defaultSecurePort);
          listeners.add(new Listener(address(secureHost, port), tls.forListener(setting)));
        });
    return listeners;
  }

  private List<Listener> plainDefault(String prefix, int port) {
    return List.of(new Listener(address(settings.get(prefix + ".tcp.ip"), port), null));
  }

  /** Parses {@code 5672}, {@code 127.0.0.1:5672} or {@code :::5672}. */
  private InetSocketAddress address(Setting setting) {
    String text = setting.unquoted();
    int colon = text.lastIndexOf(':');
    String port = text.substring(colon + 1);
    if (!port.matches("\\d{1,5}") || Integer.parseInt(port) > 65535) {
      throw setting.invalid("a port from 0 to 65535, or address:port");
    }
    return address(
        colon < 0
            ? Optional.empty()
            : Optional.of(new Setting(setting.key(), text.substring(0, colon), setting.origin())),
        Integer.parseInt(port));
  }

  InetSocketAddress address(Optional<Setting> host, int port) {
    return host.or(() -> defaultHost)
        .map(setting -> setting.hostAt(port))
        .orElseGet(() -> new InetSocketAddress(port));
  }
}
