package io.castellan.server.kafka.broker;

import io.castellan.server.kafka.quota.ClientQuotaManager;
import io.castellan.server.lane.Lane;
import io.castellan.server.net.BlockingTaskThreadPools;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resolves the host names that have connection quotas. Names are resolved whenever these quotas
 * change, and again every minute while one fails to resolve, because DNS may come up after the
 * broker. The hosts in {@code max.connections.per.ip.overrides} are resolved by {@link
 * ConnectionLimitResolver} instead, before the first connection is accepted. Owned by a lane.
 */
final class ConnectionQuotaDnsResolver {
  static final int RETRY_INTERVAL_MS = 60_000;

  private static final Logger log = LoggerFactory.getLogger(ConnectionQuotaDnsResolver.class);

  private final ClientQuotaManager quotas;
  private final Lane lane;
  private final Executor dnsExecutor;
  private final ConnectionLimitResolver.DnsLookup lookup;
  private Set<String> hosts = Set.of();
  private Set<String> unresolved = Set.of();
  private Map<InetAddress, String> hostsByAddress = Map.of();
  private int generation;

  ConnectionQuotaDnsResolver(ClientQuotaManager quotas, Lane lane) {
    this(quotas, lane, BlockingTaskThreadPools.dns(), InetAddress::getAllByName);
  }

  /**
   * Creates a resolver.
   *
   * @param quotas receives the resolved addresses
   * @param dnsExecutor runs the blocking DNS lookups
   */
  ConnectionQuotaDnsResolver(
      ClientQuotaManager quotas,
      Lane lane,
      Executor dnsExecutor,
      ConnectionLimitResolver.DnsLookup lookup) {
    this.quotas = quotas;
    this.lane = lane;
    this.dnsExecutor = dnsExecutor;
    this.lookup = lookup;
  }

  /**
   * Sets the hosts that have quotas and resolves them, even if they are unchanged. Callable from
   * any thread.
   */
  void setHosts(Set<String> quotaHosts) {
    lane.execute(() -> {
      hosts = quotaHosts;
      resolveAsync(++generation);
    });
  }

  private void resolveAsync(int requestGeneration) {
    if (requestGeneration != generation) {
      // The set of host names has changed since this DNS lookup was scheduled, so skip it.
      return;
    }
    Set<String> names = hosts;
    dnsExecutor.execute(() -> {
      Map<String, List<InetAddress>> resolved = resolve(names);
      lane.execute(() -> onResolved(requestGeneration, resolved));
    });
  }

  private Map<String, List<InetAddress>> resolve(Set<String> names) {
    Map<String, List<InetAddress>> resolved = new HashMap<>();
    for (String host : names) {
      try {
        resolved.put(host, List.of(lookup.addresses(host)));
      } catch (UnknownHostException e) {
        // Skip this host. The onResolved method logs the hosts that failed to resolve.
      }
    }
    return resolved;
  }

  private void onResolved(int requestGeneration, Map<String, List<InetAddress>> resolved) {
    if (requestGeneration != generation) {
      return;
    }
    Map<InetAddress, String> updated = new HashMap<>(hostsByAddress);
    // A host that temporarily fails to resolve keeps its previous addresses.
    updated.values().removeIf(host -> !hosts.contains(host) || resolved.containsKey(host));
    resolved.forEach((host, addresses) -> addresses.forEach(address -> updated.put(address, host)));
    hostsByAddress = Map.copyOf(updated);
    quotas.setResolvedHosts(hostsByAddress);

    Set<String> stillUnresolved = new TreeSet<>(hosts);
    stillUnresolved.removeAll(resolved.keySet());
    if (!stillUnresolved.isEmpty()) {
      if (!stillUnresolved.equals(unresolved)) {
        log.warn(
            "Cannot resolve hosts that have connection quotas; retrying every minute hosts={}",
            stillUnresolved);
      }
      lane.schedule(RETRY_INTERVAL_MS, () -> resolveAsync(requestGeneration));
    }
    unresolved = stillUnresolved;
  }
}
