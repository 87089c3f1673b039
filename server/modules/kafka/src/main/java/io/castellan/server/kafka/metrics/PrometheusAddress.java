package io.castellan.server.kafka.metrics;

import io.castellan.server.config.ConfigException;
import java.net.InetSocketAddress;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Parses the address of the broker's own Prometheus endpoint from system properties. */
public final class PrometheusAddress {
  /** The system property that sets the port. The endpoint is disabled without it. */
  public static final String PORT_PROPERTY = "castellan.metrics.port";

  /**
   * The system property that sets the host name or IP address to bind. By default, all interfaces
   * are bound.
   */
  public static final String HOST_PROPERTY = "castellan.metrics.host";

  private static final int MAX_PORT = 65_535;

  private PrometheusAddress() {}

  /**
   * Returns the address to bind, or null if the endpoint is disabled.
   *
   * @param properties returns a system property, or null if it is not set
   * @throws ConfigException if the port or the host is invalid
   */
  public static @Nullable InetSocketAddress parse(Function<String, @Nullable String> properties) {
    String portText = Objects.requireNonNullElse(properties.apply(PORT_PROPERTY), "").trim();
    String host = Objects.requireNonNullElse(properties.apply(HOST_PROPERTY), "").trim();
    if (portText.isEmpty()) {
      return null;
    }
    int port = parsePort(portText);
    InetSocketAddress address =
        host.isEmpty() ? new InetSocketAddress(port) : new InetSocketAddress(host, port);
    // A name that does not resolve yet is no config error. It fails to bind, like a port in use.
    if (address.isUnresolved() && !host.matches("[\\w.-]+")) {
      throw ConfigException.invalid(
          "-D" + HOST_PROPERTY,
          host,
          "the host cannot be resolved. Use a host name or IP address of this machine, without a"
              + " port");
    }
    return address;
  }

  private static int parsePort(String text) {
    try {
      int port = Integer.decode(text);
      if (port >= 0 && port <= MAX_PORT) {
        return port;
      }
    } catch (NumberFormatException notANumber) {
      // Fall through to the exception below, which also covers a port that is out of range.
    }
    throw ConfigException.invalid(
        "-D" + PORT_PROPERTY,
        text,
        "use a port number up to 65535. To bind one address, also set -D" + HOST_PROPERTY);
  }
}
