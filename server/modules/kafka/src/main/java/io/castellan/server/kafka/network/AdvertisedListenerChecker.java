package io.castellan.server.kafka.network;

import io.castellan.server.fault.Fault;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.Arrays;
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
public final class AdvertisedListenerChecker {
  /**
   * A warning is logged once a client host has sent this many Metadata requests and no other
   * request, which suggests that it cannot reach the advertised address.
   */
  private static final int METADATA_ONLY_THRESHOLD = 3;

  /** Maximum number of client hosts tracked. */
  private static final int MAX_PEERS = 10_000;

  private static final Logger log = LoggerFactory.getLogger(AdvertisedListenerChecker.class);

  private record AdvertisedAddress(String address, int port, Set<InetAddress> hosts) {}

  private final Map<String, AdvertisedAddress> advertisedByListener = new ConcurrentHashMap<>();
  private final Map<InetAddress, Integer> metadataRequestCounts = new ConcurrentHashMap<>();
  private final Set<InetAddress> checkedClients = ConcurrentHashMap.newKeySet();

  /**
   * Creates a checker of advertised listeners. It checks nothing until {@link #onAdvertised} has
   * supplied an advertised address.
   */
  public AdvertisedListenerChecker() {}

  /**
   * Records the advertised address of a listener. May block on DNS.
   *
   * @param host a host name or an IP address
   */
  public void onAdvertised(String listener, String host, int port) {
    try {
      Set<InetAddress> hosts = Set.copyOf(Arrays.asList(InetAddress.getAllByName(host)));
      advertisedByListener.put(listener, new AdvertisedAddress(host + ":" + port, port, hosts));
    } catch (UnknownHostException e) {
      log.warn("{}", Fault.ADVERTISED_HOST_UNKNOWN.text(listener, host, port));
    }
  }

  /**
   * Checks whether a client that sent a Metadata request appears unable to reach the advertised
   * listener address.
   *
   * @param local the broker address that the client connected to
   */
  void onMetadata(String listener, InetSocketAddress peer, InetSocketAddress local) {
    AdvertisedAddress advertised = advertisedByListener.get(listener);
    InetAddress clientAddress = peer.getAddress();
    if (advertised == null
        || checkedClients.contains(clientAddress)
        || checkedClients.size() + metadataRequestCounts.size() > MAX_PEERS) {
      return;
    }
    if (advertised.port == local.getPort() && advertised.hosts.contains(local.getAddress())) {
      markChecked(clientAddress); // The client connected through the advertised address.
    } else if (isLoopback(advertised) && !isLocalClient(clientAddress, local)) {
      markChecked(clientAddress);
      warn(advertised, listener, clientAddress, local, Fault.ADVERTISED_LOOPBACK);
    } else if (metadataRequestCounts.merge(clientAddress, 1, Integer::sum)
        >= METADATA_ONLY_THRESHOLD) {
      markChecked(clientAddress);
      warn(advertised, listener, clientAddress, local, Fault.ADVERTISED_UNREACHABLE);
    }
  }

  /**
   * Stops checking a client once it sends a request other than Metadata. Such a request shows that
   * the client can reach the advertised address.
   */
  void onOtherRequest(InetSocketAddress peer) {
    if (!advertisedByListener.isEmpty() && checkedClients.size() < MAX_PEERS) {
      markChecked(peer.getAddress());
    }
  }

  private void markChecked(InetAddress peer) {
    checkedClients.add(peer);
    metadataRequestCounts.remove(peer);
  }

  private static boolean isLoopback(AdvertisedAddress advertised) {
    return advertised.hosts.stream().allMatch(InetAddress::isLoopbackAddress);
  }

  /** Returns whether the client runs on the broker's host. */
  private static boolean isLocalClient(InetAddress peer, InetSocketAddress local) {
    return peer.isLoopbackAddress() || peer.equals(local.getAddress());
  }

  private static void warn(
      AdvertisedAddress advertised,
      String listener,
      InetAddress peer,
      InetSocketAddress local,
      Fault fault) {
    log.warn(
        "{}",
        fault.text(
            peer.getHostAddress(),
            local.getAddress().getHostAddress(),
            local.getPort(),
            advertised.address,
            listener));
  }
}
