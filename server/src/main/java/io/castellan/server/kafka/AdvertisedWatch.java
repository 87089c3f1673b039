package io.castellan.server.kafka;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs a warning when clients are given an advertised address that they cannot reach. This is the
 * most common problem with a new broker: clients bootstrap, fetch metadata and never reconnect.
 * Thread-safe.
 *
 * <p>Two cases are reported immediately: an advertised host that does not resolve, and a loopback
 * address advertised to a remote client. A third is a heuristic: a client host that never connects
 * through the advertised address and repeatedly sends only Metadata requests.
 */
public final class AdvertisedWatch {
  /**
   * Number of Metadata requests without any other request after which a client host is reported.
   */
  private static final int ASKED_IN_VAIN = 3;

  /** Maximum number of client hosts tracked. */
  private static final int MAX_PEERS = 10_000;

  private static final Logger log = LoggerFactory.getLogger(AdvertisedWatch.class);

  private record Told(String address, int port, Set<InetAddress> hosts) {}

  private final Map<String, Told> toldByListener = new ConcurrentHashMap<>();
  private final Map<InetAddress, Integer> asked = new ConcurrentHashMap<>();
  private final Set<InetAddress> settled = ConcurrentHashMap.newKeySet();

  /** Creates a checker that is inactive until {@link #onAdvertised} is called. */
  public AdvertisedWatch() {}

  /**
   * Records the advertised address of a listener. May block on DNS.
   *
   * @param host a host name or an IP address
   */
  public void onAdvertised(String listener, String host, int port) {
    try {
      Set<InetAddress> hosts = Set.copyOf(Arrays.asList(InetAddress.getAllByName(host)));
      toldByListener.put(listener, new Told(host + ":" + port, port, hosts));
    } catch (UnknownHostException e) {
      log.warn(
          "Cannot resolve the host of advertised listener {}://{}:{}. Set advertised.listeners to"
              + " an address that clients can reach",
          listener,
          host,
          port);
    }
  }

  /**
   * Checks a client that sent a Metadata request.
   *
   * @param local the broker address that the client connected to
   */
  void onMetadata(String listener, InetSocketAddress peer, InetSocketAddress local) {
    Told told = toldByListener.get(listener);
    InetAddress from = peer.getAddress();
    if (told == null || settled.contains(from) || settled.size() + asked.size() > MAX_PEERS) {
      return;
    }
    if (told.port == local.getPort() && told.hosts.contains(local.getAddress())) {
      settle(from); // The client connected through the advertised address.
    } else if (isLoopback(told) && !isOurs(from, local)) {
      settle(from);
      warn(
          told,
          listener,
          from,
          local,
          "which is a loopback address. Set advertised.listeners to an address that remote clients"
              + " can reach");
    } else if (asked.merge(from, 1, Integer::sum) >= ASKED_IN_VAIN) {
      settle(from);
      warn(
          told,
          listener,
          from,
          local,
          "and has not connected to it. Check that the client can reach that address");
    }
  }

  /**
   * Stops tracking a client that sent a request other than Metadata, because it has reached its
   * broker.
   */
  void onServed(InetSocketAddress peer) {
    if (!toldByListener.isEmpty() && settled.size() < MAX_PEERS) {
      settle(peer.getAddress());
    }
  }

  private void settle(InetAddress peer) {
    settled.add(peer);
    asked.remove(peer);
  }

  private static boolean isLoopback(Told told) {
    return told.hosts.stream().allMatch(InetAddress::isLoopbackAddress);
  }

  /** Returns whether the client runs on the broker's host. */
  private static boolean isOurs(InetAddress peer, InetSocketAddress local) {
    return peer.isLoopbackAddress() || peer.equals(local.getAddress());
  }

  private static void warn(
      Told told, String listener, InetAddress peer, InetSocketAddress local, String why) {
    log.warn(
        "Client {} connected through {}:{} but was given {} (advertised.listeners, listener {}),"
            + " {}",
        peer.getHostAddress(),
        local.getAddress().getHostAddress(),
        local.getPort(),
        told.address,
        listener,
        why);
  }

  /** Returns the advertised address of each listener. */
  Map<String, String> told() {
    Map<String, String> told = new HashMap<>();
    toldByListener.forEach((listener, each) -> told.put(listener, each.address));
    return told;
  }
}
