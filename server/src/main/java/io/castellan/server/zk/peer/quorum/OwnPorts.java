package io.castellan.server.zk.peer.quorum;

import io.castellan.server.config.ServerLine;
import io.castellan.server.config.ServerLine.Address;
import io.castellan.server.lane.Lane;
import io.castellan.server.zk.peer.election.ElectionPort;
import io.castellan.server.zk.peer.election.Places;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Set;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This server's election, quorum and observer master ports. When a reconfig changes its {@code
 * server.N} line the ports are rebound, and existing connections stay open. Opened by the startup
 * thread, then owned by a lane that may block on DNS lookups and binds.
 */
final class OwnPorts {
  private static final Logger log = LoggerFactory.getLogger(OwnPorts.class);
  private static final int PAUSE_MS = 1000;

  private final ElectionPort election;
  private final PeerPort quorum;
  private final int observerPort;
  private final boolean onAllInterfaces;
  private @Nullable ServerLine latest;

  /** Binds one listener to exactly the given addresses. */
  @FunctionalInterface
  private interface Port {
    void listenAt(Set<InetSocketAddress> places) throws IOException;
  }

  /**
   * Creates the listeners.
   *
   * @param observerPort {@code observerMasterPort}, or 0 if only the leader accepts observers
   * @param onAllInterfaces whether to bind the wildcard address
   */
  OwnPorts(ElectionPort election, PeerPort quorum, int observerPort, boolean onAllInterfaces) {
    this.election = election;
    this.quorum = quorum;
    this.observerPort = observerPort;
    this.onAllInterfaces = onAllInterfaces;
  }

  /**
   * Binds all ports.
   *
   * @param retries see {@link ElectionPort#open}
   * @throws IOException if a port cannot be bound
   */
  void open(ServerLine own, int retries) throws IOException {
    // first, because it retries until the host name resolves
    election.open(places(own, Address::electionPort), retries);
    quorum.listenAt(places(own, Address::quorumPort));
    quorum.listenForObserversAt(placesForObservers(own));
  }

  private Set<InetSocketAddress> places(ServerLine own, ToIntFunction<Address> port) {
    return Places.toListen(own, port, onAllInterfaces);
  }

  /** Returns no addresses for an observer, which cannot be an observer master. */
  private Set<InetSocketAddress> placesForObservers(ServerLine own) {
    return observerPort > 0 && !own.observer() ? places(own, address -> observerPort) : Set.of();
  }

  /**
   * Rebinds the ports to a new server line.
   *
   * @param lane the calling lane, which retries failed binds until they succeed or the line changes
   *     again
   */
  void moveTo(ServerLine own, Lane lane) {
    latest = own;
    tryOut(own, lane);
  }

  private void tryOut(ServerLine own, Lane lane) {
    if (!own.equals(latest)) {
      return;
    }
    boolean all = isHad(election::moveTo, places(own, Address::electionPort));
    all &= isHad(quorum::listenAt, places(own, Address::quorumPort));
    all &= isHad(quorum::listenForObserversAt, placesForObservers(own));
    if (!all) {
      lane.schedule(PAUSE_MS, () -> tryOut(own, lane));
    }
  }

  private static boolean isHad(Port port, Set<InetSocketAddress> places) {
    try {
      port.listenAt(places);
      return true;
    } catch (IOException e) {
      log.warn(
          "Cannot bind this server's new address from the ensemble config, retrying: {}",
          e.getMessage());
      return false;
    }
  }
}
