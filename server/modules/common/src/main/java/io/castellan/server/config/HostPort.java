package io.castellan.server.config;

/**
 * The unresolved address of a server.
 *
 * @param host a host name or IP address, without brackets
 * @param port from 1 to 65535
 */
public record HostPort(String host, int port) {
  /**
   * Parses {@code host}, {@code host:port}, {@code [ipv6]} or {@code [ipv6]:port}.
   *
   * @throws ConfigException with a one-line message that starts with the key
   */
  public static HostPort parse(String key, String text, int defaultPort) {
    int colon = text.lastIndexOf(':');
    boolean withPort =
        colon > text.indexOf(']')
            && (text.startsWith("[") || text.indexOf(':') == colon)
            && colon >= 0;
    String host = withPort ? text.substring(0, colon) : text;
    if (host.startsWith("[") && host.endsWith("]")) {
      host = host.substring(1, host.length() - 1);
    }
    try {
      int port = withPort ? Integer.parseInt(text.substring(colon + 1)) : defaultPort;
      if (!host.isBlank() && port > 0 && port <= 65535) {
        return new HostPort(host, port);
      }
    } catch (NumberFormatException e) {
      // The port is not a number. Fall through to the ConfigException below.
    }
    throw new ConfigException(
        key + ": " + text + " is not a valid address. Use host:port, with a port from 1 to 65535");
  }

  /** Returns {@code host:port}, with an IPv6 address in brackets. */
  @Override
  public String toString() {
    return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
  }
}
