package io.castellan.server.zk.quorum;

import io.castellan.server.config.ServerLine;
import io.castellan.server.config.ServerLine.Address;
import io.castellan.server.lane.Lane;
import io.castellan.server.net.MultiplexedZooKeeperPort;
import io.castellan.server.zk.quorum.election.ElectionConnectionManager;
import io.castellan.server.zk.quorum.election.QuorumListenAddresses;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Set;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages this server's election, quorum and observer master ports. When a reconfig changes the
 * server's {@code server.N} line, the ports are rebound and existing connections stay open. The
 * startup thread binds the ports first. After that, this object is owned by a lane on which
 * blocking DNS lookups and binds are allowed.
 */
final class PeerListeners {
  private static final Logger log = LoggerFactory.getLogger(PeerListeners.class);
  private static final int BIND_RETRY_MS = 1000;

  private final ElectionConnectionManager election;
  private final QuorumPortTransport quorum;
  private final int observerPort;
  private final boolean onAllInterfaces;
  private @Nullable ServerLine latestServerLine;

  /** A function that makes one port listen on the given addresses and on no others. */
  @FunctionalInterface
  private interface Binder {
    void listenAt(Set<InetSocketAddress> addresses) throws IOException;
  }

  /**
   * Creates the listeners for the election, quorum and observer master ports.
   *
   * @param observerPort {@code observerMasterPort}, or 0 if only the leader accepts observers
   * @param onAllInterfaces whether to bind the wildcard address
   */
  PeerListeners(
      ElectionConnectionManager election,
      QuorumPortTransport quorum,
      int observerPort,
      boolean onAllInterfaces) {
    this.election = election;
    this.quorum = quorum;
    this.observerPort = observerPort;
    this.onAllInterfaces = onAllInterfaces;
  }

  /**
   * Binds the election port, the quorum port and, if configured, the observer master port.
   *
   * @param retries see {@link ElectionConnectionManager#open}
   * @throws IOException if a port cannot be bound
   */
  void open(ServerLine localServer, int retries) throws IOException {
    // Bind the election port first, because its bind is the only one that is retried. The retries
    // wait for this server's host name to become resolvable.
    election.open(listenAddresses(localServer, Address::electionPort), retries);
    quorum.listenAt(listenAddresses(localServer, Address::quorumPort));
    quorum.listenForObserversAt(observerMasterAddresses(localServer));
  }

  /**
   * Accepts election and quorum connections through a port that is shared with other protocols,
   * instead of binding dedicated ports.
   */
  void acceptFrom(MultiplexedZooKeeperPort shared) {
    election.acceptFrom(shared);
    quorum.acceptFrom(shared);
  }

  private Set<InetSocketAddress> listenAddresses(
      ServerLine localServer, ToIntFunction<Address> port) {
    return QuorumListenAddresses.toListen(localServer, port, onAllInterfaces);
  }

  /**
   * Returns the addresses for the observer master port; none if the port is not configured or this
   * server is itself an observer.
   */
  private Set<InetSocketAddress> observerMasterAddresses(ServerLine localServer) {
    return observerPort > 0 && !localServer.observer()
        ? listenAddresses(localServer, address -> observerPort)
        : Set.of();
  }

  /**
   * Rebinds this server's ports to the addresses in a new {@code server.N} line.
   *
   * @param lane the calling lane; failed binds are retried on it until they succeed or the {@code
   *     server.N} line changes again
   */
  void moveTo(ServerLine localServer, Lane lane) {
    latestServerLine = localServer;
    rebind(localServer, lane);
  }

  private void rebind(ServerLine localServer, Lane lane) {
    if (!localServer.equals(latestServerLine)) {
      return;
    }
    boolean allBound =
        tryBind(election::moveTo, listenAddresses(localServer, Address::electionPort));
    allBound &= tryBind(quorum::listenAt, listenAddresses(localServer, Address::quorumPort));
    allBound &= tryBind(quorum::listenForObserversAt, observerMasterAddresses(localServer));
    if (!allBound) {
      lane.schedule(BIND_RETRY_MS, () -> rebind(localServer, lane));
    }
  }

  private static boolean tryBind(Binder binder, Set<InetSocketAddress> addresses) {
    try {
      binder.listenAt(addresses);
      return true;
    } catch (IOException e) {
      log.warn(
          "Cannot bind this server's new address from the ensemble config, retrying: {}",
          e.getMessage());
      return false;
    }
  }
}
