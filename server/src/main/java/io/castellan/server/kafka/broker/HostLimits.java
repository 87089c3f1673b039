package io.castellan.server.kafka.broker;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resolves the hosts in {@code max.connections.per.ip.overrides} to addresses. The result is cached
 * until that config changes, so that changes to other configs do not block on DNS. Thread-safe.
 */
final class HostLimits {
  private static final Logger log = LoggerFactory.getLogger(HostLimits.class);

  /** Resolves a host name to its addresses. */
  interface Lookup {
    InetAddress[] addresses(String host) throws UnknownHostException;
  }

  private record Known(Map<String, Integer> byHost, Map<InetAddress, Integer> byAddress) {}

  private final Lookup lookup;
  private volatile Known known = new Known(Map.of(), Map.of());

  HostLimits(Lookup lookup) {
    this.lookup = lookup;
  }

  /**
   * Returns the connection limit of each address.
   *
   * @param byHost the limits by host name or address
   */
  Map<InetAddress, Integer> byAddress(Map<String, Integer> byHost) {
    Known seen = known;
    if (!seen.byHost.equals(byHost)) {
      seen = new Known(Map.copyOf(byHost), lookUp(byHost));
      known = seen;
    }
    return seen.byAddress;
  }

  private Map<InetAddress, Integer> lookUp(Map<String, Integer> byHost) {
    Map<InetAddress, Integer> byAddress = new HashMap<>();
    byHost.forEach(
        (host, limit) -> {
          try {
            for (InetAddress address : lookup.addresses(host)) {
              byAddress.put(address, limit);
            }
          } catch (UnknownHostException e) {
            log.warn(
                "Ignoring an unresolvable host in max.connections.per.ip.overrides host={}", host);
          }
        });
    return Map.copyOf(byAddress);
  }
}
