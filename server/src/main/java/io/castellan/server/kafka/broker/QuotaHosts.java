package io.castellan.server.kafka.broker;

import io.castellan.server.kafka.quota.ClientQuotas;
import io.castellan.server.lane.Lane;
import io.castellan.server.net.SlowTasks;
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
 * broker. The hosts in {@code max.connections.per.ip.overrides} are resolved by {@link HostLimits}
 * instead, before the first connection is accepted. Owned by a lane.
 */
final class QuotaHosts {
  static final int AGAIN_MS = 60_000;

  private static final Logger log = LoggerFactory.getLogger(QuotaHosts.class);

  private final ClientQuotas quotas;
  private final Lane lane;
  private final Executor patient;
  private final HostLimits.Lookup lookup;
  private Set<String> hosts = Set.of();
  private Set<String> missing = Set.of();
  private Map<InetAddress, String> known = Map.of();
  private int changes;

  QuotaHosts(ClientQuotas quotas, Lane lane) {
    this(quotas, lane, SlowTasks.names(), InetAddress::getAllByName);
  }

  /**
   * Creates a resolver.
   *
   * @param quotas receives the resolved addresses
   * @param patient runs the blocking DNS lookups
   */
  QuotaHosts(ClientQuotas quotas, Lane lane, Executor patient, HostLimits.Lookup lookup) {
    this.quotas = quotas;
    this.lane = lane;
    this.patient = patient;
    this.lookup = lookup;
  }

  /**
   * Sets the hosts that have quotas and resolves them, even if they are unchanged. Callable from
   * any thread.
   */
  void onLimits(Set<String> limited) {
    lane.execute(
        () -> {
          hosts = limited;
          ask(++changes);
        });
  }

  private void ask(int change) {
    if (change != changes) {
      return; // superseded by a newer set of hosts
    }
    Set<String> asked = hosts;
    patient.execute(
        () -> {
          Map<String, List<InetAddress>> found = lookUp(asked);
          lane.execute(() -> onFound(change, found));
        });
  }

  private Map<String, List<InetAddress>> lookUp(Set<String> asked) {
    Map<String, List<InetAddress>> found = new HashMap<>();
    for (String host : asked) {
      try {
        found.put(host, List.of(lookup.addresses(host)));
      } catch (UnknownHostException e) {
        // logged when the result is applied
      }
    }
    return found;
  }

  private void onFound(int change, Map<String, List<InetAddress>> found) {
    if (change != changes) {
      return;
    }
    Map<InetAddress, String> now = new HashMap<>(known);
    // A host that temporarily fails to resolve keeps its previous addresses.
    now.values().removeIf(host -> !hosts.contains(host) || found.containsKey(host));
    found.forEach((host, addresses) -> addresses.forEach(address -> now.put(address, host)));
    known = Map.copyOf(now);
    quotas.know(known);

    Set<String> without = new TreeSet<>(hosts);
    without.removeAll(found.keySet());
    if (!without.isEmpty()) {
      if (!without.equals(missing)) {
        log.warn(
            "Cannot resolve hosts that have connection quotas; retrying every minute hosts={}",
            without);
      }
      lane.schedule(AGAIN_MS, () -> ask(change));
    }
    missing = without;
  }
}
