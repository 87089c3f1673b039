package io.castellan.server.kafka.controller.core;

import io.castellan.server.config.RetryBackoff;
import io.castellan.server.kafka.metadata.BrokerImage;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides that a broker's process has died, long before its session expires. Owned by one thread.
 *
 * <p>The host of a dead process refuses connections, but so does a firewall or a proxy, at either
 * end of the link. So refusals count only while nothing contradicts them:
 *
 * <ul>
 *   <li>A dead process has no connections. A broker that still has one to this node is running.
 *   <li>This node and the witnesses, which are the other brokers that accept a new connection, must
 *       be at least half of the nodes. Otherwise the fault is more likely this node's own.
 * </ul>
 *
 * <p>In doubt the session decides, as it does in Apache Kafka.
 */
public final class EarlyFailover {
  private static final Logger log = LoggerFactory.getLogger(EarlyFailover.class);

  /** With the pauses between them, these give a running broker time to connect to this node. */
  private static final int REFUSALS = 4;

  /** How often a broker that does not refuse is probed. A process closes its sockets one by one. */
  private static final int ATTEMPTS = 6;

  private static final int RETRY_MS = 50;
  private static final int SLOW_RETRY_MS = 1000;
  private static final RetryBackoff BACKOFF = new RetryBackoff(RETRY_MS, SLOW_RETRY_MS);

  /** The result of opening a connection. */
  public enum Outcome {
    CONNECTED,
    REFUSED,
    UNKNOWN
  }

  /** This node's links and timers. Callbacks run later, on the owner's thread. */
  public interface Network {
    /** Opens a new connection to a broker, and closes it. */
    void probe(BrokerImage broker, Consumer<Outcome> done);

    /** Returns whether a connection that the broker has opened to this node is still open. */
    boolean hasConnectionFrom(int broker);

    void schedule(long delayMs, Runnable task);
  }

  private static final class Peer {
    BrokerImage broker;
    boolean isSuspected;
    boolean isDown;

    /** The suspicion's probes that were refused in a row. */
    int refusals;

    Peer(BrokerImage broker) {
      this.broker = broker;
    }
  }

  private final boolean enabled;
  private final Network network;
  private final Consumer<BrokerImage> onDown;
  private final Map<Integer, Peer> peers = new TreeMap<>();

  /**
   * Creates an instance without peers.
   *
   * @param enabled {@code castellan.early.failover.enable}
   * @param onDown receives a dead broker once, until it is {@link #clear cleared}
   */
  public EarlyFailover(boolean enabled, Network network, Consumer<BrokerImage> onDown) {
    this.enabled = enabled;
    this.network = network;
    this.onDown = onDown;
  }

  /** Sets the other live brokers. What is known of one ends with its epoch. */
  public void setPeers(Collection<BrokerImage> brokers) {
    Map<Integer, Peer> known = Map.copyOf(peers);
    peers.clear();
    for (BrokerImage broker : brokers) {
      Peer peer = known.get(broker.id());
      if (peer == null || peer.broker.epoch() != broker.epoch()) {
        peer = new Peer(broker);
      }
      peer.broker = broker;
      peers.put(broker.id(), peer);
    }
  }

  /** Examines a broker, because a connection has closed or was refused. */
  public void suspect(int broker) {
    Peer peer = peers.get(broker);
    if (enabled && peer != null && !peer.isSuspected && !peer.isDown) {
      peer.isSuspected = true;
      new Suspicion(peer).probe();
    }
  }

  /** Forgets that a broker is down, and returns whether it was. */
  public boolean clear(int broker) {
    Peer peer = peers.get(broker);
    if (peer == null || !peer.isDown) {
      return false;
    }
    peer.isDown = false;
    return true;
  }

  /** Probes one broker until it is found dead, accepts connections, or is no longer a peer. */
  private final class Suspicion {
    private final Peer peer;
    private int probes;
    private int contradictions;

    /** Whether the witnesses have vouched for this node's links since the last probe. */
    private boolean vouched;

    /** Whether they failed to when they were last asked. */
    private boolean doubted;

    private String lastWarning = "";

    Suspicion(Peer peer) {
      this.peer = peer;
    }

    private boolean isCurrent() {
      return peers.get(peer.broker.id()) == peer;
    }

    void probe() {
      if (isCurrent()) {
        network.probe(peer.broker, this::onProbed);
      }
    }

    private void onProbed(Outcome outcome) {
      if (!isCurrent()) {
        return;
      }
      boolean wasVouched = vouched;
      vouched = false;
      probes++;
      peer.refusals = outcome == Outcome.REFUSED ? peer.refusals + 1 : 0;
      if (peer.refusals == 0 && probes >= ATTEMPTS) {
        peer.isSuspected = false;
      } else if (peer.refusals < REFUSALS) {
        network.schedule(RETRY_MS, this::probe);
      } else if (network.hasConnectionFrom(peer.broker.id())) {
        long delayMs = BACKOFF.delayMs(++contradictions);
        if (delayMs == SLOW_RETRY_MS) {
          warn("it is running, because it is connected to this node");
        }
        network.schedule(delayMs, this::probe);
      } else if (wasVouched) {
        // This refusal came after the witnesses' connections. An earlier one could be from a fault
        // of this node that had ended by then.
        peer.isSuspected = false;
        peer.refusals = 0;
        peer.isDown = true;
        onDown.accept(peer.broker);
      } else {
        new WitnessPoll().start();
      }
    }

    private void onPolled(boolean reachesHalf) {
      if (!isCurrent()) {
        return;
      }
      // The links of a node seldom return all at once. So after a doubt, the broker gets more time.
      vouched = reachesHalf && !doubted;
      doubted = !reachesHalf;
      if (doubted) {
        warn("this node cannot reach most other brokers either, so the fault may be its own");
      }
      network.schedule(vouched ? 0 : SLOW_RETRY_MS, this::probe);
    }

    private void warn(String reason) {
      if (!reason.equals(lastWarning)) {
        lastWarning = reason;
        log.warn(
            "A broker's port refuses connections, but there is no early failover: {}. Check the firewalls and proxies between them broker={}",
            reason,
            peer.broker.id());
      }
    }

    /** One connection to each witness. It ends as soon as its result is certain. */
    private final class WitnessPoll {
      private int needed;
      private int pending;
      private boolean ended;

      void start() {
        List<Peer> others = peers.values().stream().filter(p -> p != peer && !p.isDown).toList();
        List<Peer> witnesses = others.stream().filter(p -> p.refusals < REFUSALS).toList();
        // With this node, they are then at least half of the others, the suspect and this node.
        needed = (others.size() + 1) / 2;
        pending = witnesses.size();
        if (!endIfCertain()) {
          witnesses.forEach(witness -> network.probe(witness.broker, this::count));
        }
      }

      private void count(Outcome outcome) {
        pending--;
        needed -= outcome == Outcome.CONNECTED ? 1 : 0;
        endIfCertain();
      }

      private boolean endIfCertain() {
        if (!ended && (needed == 0 || needed > pending)) {
          ended = true;
          onPolled(needed == 0);
        }
        return ended;
      }
    }
  }
}
