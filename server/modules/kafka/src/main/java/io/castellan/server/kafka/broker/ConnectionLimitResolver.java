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
final class ConnectionLimitResolver {
  private static final Logger log = LoggerFactory.getLogger(ConnectionLimitResolver.class);

  /** Resolves a host name to its addresses. */
  interface DnsLookup {
    InetAddress[] addresses(String host) throws UnknownHostException;
  }

  private record Resolved(Map<String, Integer> byHost, Map<InetAddress, Integer> byAddress) {}

  private final DnsLookup lookup;
  private volatile Resolved resolved = new Resolved(Map.of(), Map.of());

  ConnectionLimitResolver(DnsLookup lookup) {
    this.lookup = lookup;
  }

  /**
   * Returns the connection limit of each address.
   *
   * @param byHost the limits by host name or address
   */
  Map<InetAddress, Integer> byAddress(Map<String, Integer> byHost) {
    Resolved current = resolved;
    if (!current.byHost.equals(byHost)) {
      current = new Resolved(Map.copyOf(byHost), resolve(byHost));
      resolved = current;
    }
    return current.byAddress;
  }

  private Map<InetAddress, Integer> resolve(Map<String, Integer> byHost) {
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
