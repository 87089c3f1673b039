package io.castellan.compat.amqp;

import java.util.List;
import java.util.Locale;

/** A plug-in that serves MQTT or STOMP, and the keys that put its listeners on 127.0.0.1. */
public enum ProtocolPlugin {
  MQTT,
  WEB_MQTT,
  STOMP,
  WEB_STOMP;

  /** Returns the name for {@code enabled_plugins}. */
  public String pluginName() {
    return "rabbitmq_" + this;
  }

  /** Returns the lines of rabbitmq.conf for a listener without TLS. */
  public List<String> listener(int port) {
    return isWeb()
        ? List.of(this + ".tcp.ip = 127.0.0.1", this + ".tcp.port = " + port)
        : List.of(this + ".listeners.tcp.default = 127.0.0.1:" + port);
  }

  /**
   * Returns the lines for a TLS listener. Those without WebSocket also need {@code ssl_options}.
   */
  List<String> tlsListener(int port, TestCertificates tls) {
    return isWeb()
        ? List.of(
            this + ".ssl.ip = 127.0.0.1",
            this + ".ssl.port = " + port,
            this + ".ssl.cacertfile = " + tls.authorityFile(),
            this + ".ssl.certfile = " + tls.certificateFile(),
            this + ".ssl.keyfile = " + tls.keyFile())
        : List.of(
            this + ".listeners.ssl.default = 127.0.0.1:" + port, this + ".ssl_cert_login = true");
  }

  private boolean isWeb() {
    return this == WEB_MQTT || this == WEB_STOMP;
  }

  /** Returns the prefix of the plug-in's keys. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
