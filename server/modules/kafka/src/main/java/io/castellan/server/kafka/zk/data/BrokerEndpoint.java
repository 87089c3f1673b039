package io.castellan.server.kafka.zk.data;

/**
 * One advertised endpoint of a broker.
 *
 * @param listener the listener name, such as {@code PLAINTEXT}
 * @param securityProtocol {@code PLAINTEXT}, {@code SSL}, {@code SASL_PLAINTEXT} or {@code
 *     SASL_SSL}
 * @param host the advertised host, without brackets
 */
public record BrokerEndpoint(String listener, String securityProtocol, String host, int port) {

  /** Returns {@code LISTENER://host:port}, with an IPv6 address in brackets. */
  String uri() {
    String formattedHost = host.indexOf(':') >= 0 ? "[" + host + "]" : host;
    return listener + "://" + formattedHost + ":" + port;
  }
}
