package io.castellan.server.kafka.broker;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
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

  private record Resolved(Map<String, Integer> byHost, Map<String, List<InetAddress>> addresses) {}

  private final DnsLookup lookup;
  private final AtomicReference<Resolved> resolved =
      new AtomicReference<>(new Resolved(Map.of(), Map.of()));

  ConnectionLimitResolver(DnsLookup lookup) {
    this.lookup = lookup;
  }

  /**
   * Returns the connection limit of each address.
   *
   * @param byHost the limits by host name or address
   */
  Map<InetAddress, Integer> byAddress(Map<String, Integer> byHost) {
    if (!current().byHost.equals(byHost)) {
      Resolved changed = resolve(new Resolved(Map.copyOf(byHost), Map.of()));
      byHost.keySet().stream()
          .filter(host -> !changed.addresses.containsKey(host))
          .forEach(host ->
              log.warn(
                  "Cannot resolve a host in max.connections.per.ip.overrides; retrying every minute host={}",
                  host));
      resolved.set(changed);
    }
    Resolved current = current();
    Map<InetAddress, Integer> byAddress = new HashMap<>();
    current.addresses.forEach((host, addresses) ->
        addresses.forEach(address -> byAddress.put(address, current.byHost.get(host))));
    return Map.copyOf(byAddress);
  }

  boolean hasUnresolved() {
    Resolved current = current();
    return current.addresses.size() < current.byHost.size();
  }

  /** Looks up the hosts that have not resolved yet. Blocks, but does not block other callers. */
  void retry() {
    Resolved before = current();
    resolved.compareAndSet(before, resolve(before));
  }

  private Resolved current() {
    return Objects.requireNonNull(resolved.get());
  }

  private Resolved resolve(Resolved known) {
    Map<String, List<InetAddress>> addresses = new HashMap<>(known.addresses);
    for (String host : known.byHost.keySet()) {
      try {
        if (!addresses.containsKey(host)) {
          addresses.put(host, List.of(lookup.addresses(host)));
        }
      } catch (UnknownHostException e) {
        // Left for the next retry.
      }
    }
    return new Resolved(known.byHost, addresses);
  }
}
