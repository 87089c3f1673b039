package io.castellan.server.kafka.controller.core;

import static java.util.Objects.requireNonNull;

import io.castellan.server.kafka.controller.core.EarlyFailover.Outcome;
import io.castellan.server.kafka.metadata.BrokerImage;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The real {@link EarlyFailover} and {@link FailoverReview} of a simulated broker, with a model of
 * the connections between the controller and the others. The controller watches every broker, and a
 * broker the controller.
 */
final class SimulatedFailover implements EarlyFailover.Network {
  /** How long after an early failover the controller hands over if the session is still there. */
  static final int HAND_OVER_MS = SimulationEventScheduler.LONG_SESSION_MS + 500;

  private static final int TICK_MS = 20;
  private static final int CONNECT_TIMEOUT_MS = 2000;

  private final SimulatedBroker host;
  private final SimulationEventScheduler scheduler;
  private final SimulatedZkMetadataStore zooKeeper;
  private final Map<Integer, SimulatedBroker> brokers;
  private final FailoverReview review;
  private EarlyFailover failover;
  private int controllerId = -1;
  private @Nullable SimulatedController controller;

  SimulatedFailover(
      SimulatedBroker host,
      SimulatedZkMetadataStore zooKeeper,
      Map<Integer, SimulatedBroker> brokers) {
    this.host = host;
    this.scheduler = zooKeeper.scheduler;
    this.zooKeeper = zooKeeper;
    this.brokers = brokers;
    this.review = new FailoverReview(HAND_OVER_MS, this, host::handOver);
    this.failover = new EarlyFailover(true, this, this::onDown);
  }

  void tick() {
    SimulatedController active =
        host.controller != null && host.controller.isActive() ? host.controller : null;
    int current = zooKeeper.controller < 0 ? controllerId : zooKeeper.controller;
    if (active != controller || current != controllerId || !host.up) {
      failover.setPeers(List.of());
      failover = new EarlyFailover(true, this, this::onDown);
      controller = active;
      controllerId = current;
    }
    if (host.up) {
      List<BrokerImage> peers =
          zooKeeper.brokers.values().stream().filter(peer -> peer.id() != host.id).toList();
      failover.setPeers(peers);
      peers.stream()
          .filter(peer -> active != null || peer.id() == controllerId)
          .forEach(peer -> watch(peer.id()));
    }
    scheduler.schedule(TICK_MS, TICK_MS, this::tick);
  }

  private void watch(int peer) {
    Outcome outcome = connect(peer);
    if (outcome == Outcome.REFUSED) {
      failover.suspect(peer);
    } else if (outcome == Outcome.CONNECTED && failover.clear(peer) && controller != null) {
      controller.execute(review.onUp(controller.stateMachine, peer));
    }
  }

  private void onDown(BrokerImage peer) {
    scheduler.trace("broker " + host.id + " finds broker " + peer.id() + " down");
    SimulatedController active = controller;
    if (active == null) {
      host.evictController(peer.id());
      return;
    }
    active.execute(review.onDown(active.stateMachine, active::isActive, peer.id()));
  }

  private Outcome connect(int peer) {
    return scheduler.links.connect(host.id, peer, requireNonNull(brokers.get(peer)).up);
  }

  @Override
  public void probe(BrokerImage broker, Consumer<Outcome> done) {
    Outcome outcome = connect(broker.id());
    int delayMs = outcome == Outcome.UNKNOWN ? CONNECT_TIMEOUT_MS : 1;
    scheduler.schedule(delayMs, delayMs + 2, () -> done.accept(outcome));
  }

  @Override
  public boolean hasConnectionFrom(int broker) {
    return requireNonNull(brokers.get(broker)).up
        && scheduler.links.allows(broker, host.id)
        && scheduler.injectedBug != KafkaSimulationInjectedBug.IGNORES_INBOUND_CONNECTIONS;
  }

  @Override
  public void schedule(long delayMs, Runnable task) {
    scheduler.schedule((int) delayMs, (int) delayMs, task);
  }
}
