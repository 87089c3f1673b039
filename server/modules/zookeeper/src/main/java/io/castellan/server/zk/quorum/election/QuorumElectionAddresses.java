package io.castellan.server.zk.quorum.election;

import io.castellan.server.config.Membership;
import io.castellan.server.config.ServerLine;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The election addresses of the ensemble's servers. They are kept unresolved, so that each
 * connection attempt repeats the DNS lookup. Modified by the ensemble lane and also read by event
 * loops.
 */
public final class QuorumElectionAddresses {
  /**
   * The maximum number of remembered servers that are not in the config. It keeps peers with
   * arbitrary server IDs from exhausting memory.
   */
  private static final int MAX_UNKNOWN_SERVERS = 64;

  private final long serverId;
  private final int connectTimeoutMs;
  private final int addressTimeoutMs;
  private final boolean acceptsUnknownServers;
  private final Map<Long, InetSocketAddress> unknownServers = new HashMap<>();

  /**
   * The number of failed connection attempts to each server. It selects which of the server's
   * addresses is tried next.
   */
  private final Map<Long, Integer> failedAttempts = new HashMap<>();

  private volatile Map<Long, List<InetSocketAddress>> members = Map.of();
  private volatile List<InetSocketAddress> localAddresses;

  /**
   * Creates the table of election addresses.
   *
   * @param localServer this server's {@code server.N} line
   * @param connectTimeoutMs the connect timeout ({@code zookeeper.cnxTimeout})
   * @param addressTimeoutMs the connect timeout per address for a server that has several
   *     addresses; 0 if multi-address is disabled
   * @param acceptsUnknownServers whether servers that are not in the config may connect, to
   *     discover the leader before they join or observe
   */
  public QuorumElectionAddresses(
      ServerLine localServer,
      int connectTimeoutMs,
      int addressTimeoutMs,
      boolean acceptsUnknownServers) {
    this.serverId = localServer.id();
    this.localAddresses = of(localServer);
    this.connectTimeoutMs = connectTimeoutMs;
    this.addressTimeoutMs = addressTimeoutMs;
    this.acceptsUnknownServers = acceptsUnknownServers;
  }

  /**
   * Updates the addresses from the active and the proposed config. The active config takes
   * precedence.
   */
  public void update(Membership active, Membership next) {
    Map<Long, List<InetSocketAddress>> known = new HashMap<>();
    for (Membership membership : new Membership[] {next, active}) {
      for (ServerLine server : membership.servers()) {
        known.put(server.id(), of(server));
      }
    }
    localAddresses = known.getOrDefault(serverId, localAddresses);
    members = Map.copyOf(known);
  }

  private static List<InetSocketAddress> of(ServerLine server) {
    return server.addresses().stream()
        .map(a ->
            InetSocketAddress.createUnresolved(
                a.host(), a.electionPort() == 0 ? a.quorumPort() : a.electionPort()))
        .toList();
  }

  long serverId() {
    return serverId;
  }

  /** Returns whether servers may have and advertise several addresses (ZOOKEEPER-3188). */
  boolean isMultiAddress() {
    return addressTimeoutMs > 0;
  }

  /** Returns the timeout for opening an election connection to the given server. */
  int timeoutMs(long id) {
    return members.getOrDefault(id, List.of()).size() > 1
        ? Math.min(addressTimeoutMs, connectTimeoutMs)
        : connectTimeoutMs;
  }

  /** Returns whether a server may connect to the election port. */
  boolean admits(long id) {
    return acceptsUnknownServers || members.containsKey(id);
  }

  boolean isMember(long id) {
    return members.containsKey(id);
  }

  /**
   * Remembers the address that a server outside the config advertised. Called on the ensemble lane.
   */
  void onHello(long id, InetSocketAddress address) {
    if (acceptsUnknownServers && !members.containsKey(id)) {
      if (unknownServers.size() >= MAX_UNKNOWN_SERVERS) {
        unknownServers.clear();
      }
      unknownServers.put(id, address);
    }
  }

  /**
   * Advances to a server's next address after a failed attempt. Called on the ensemble lane.
   *
   * @return whether all of its addresses have now been tried
   */
  boolean onUnreachable(long id) {
    List<InetSocketAddress> memberAddresses = members.get(id);
    return memberAddresses == null
        || failedAttempts.merge(id, 1, Integer::sum) % memberAddresses.size() == 0;
  }

  /**
   * Returns the election address to use for the next attempt to connect to a server, or null if
   * none is known. Called on the ensemble lane.
   */
  @Nullable InetSocketAddress find(long id) {
    List<InetSocketAddress> memberAddresses = members.get(id);
    return memberAddresses == null
        ? unknownServers.get(id)
        : memberAddresses.get(
            Math.floorMod(failedAttempts.getOrDefault(id, 0), memberAddresses.size()));
  }

  /** Returns this server's election addresses, even after it was removed from the config. */
  List<InetSocketAddress> localAddresses() {
    return localAddresses;
  }
}
