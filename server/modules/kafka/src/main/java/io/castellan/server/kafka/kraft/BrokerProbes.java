package io.castellan.server.kafka.kraft;

import static java.util.Objects.requireNonNull;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.FailoverSettings;
import io.castellan.server.config.RetryBackoff;
import io.castellan.server.kafka.controller.core.EarlyFailover;
import io.castellan.server.kafka.interbroker.PeerNetwork;
import io.castellan.server.kafka.kraft.controller.QuorumController;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.lane.Lane;
import io.castellan.server.net.NettyTransport;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Runs {@link EarlyFailover} for a KRaft controller. Only brokers whose port this controller has
 * reached before take part, so an address that is meant for other networks cannot make a broker
 * look dead. Standby controllers check that too, because a combined node takes its broker with it.
 * Owned by the node's lane.
 */
final class BrokerProbes {
  private static final RetryBackoff BACKOFF = new RetryBackoff(250, 60_000);

  private static final class Target {
    final BrokerImage broker;
    boolean isReachable;

    Target(BrokerImage broker) {
      this.broker = broker;
    }
  }

  private final int nodeId;
  private final boolean enabled;
  private final PeerNetwork network;
  private final EarlyFailover failover;
  private final QuorumController controller;
  private final Lane lane;
  private final Map<Integer, Target> targets = new HashMap<>();
  private final Map<Integer, Runnable> closeHooks = new ConcurrentHashMap<>();

  BrokerProbes(
      BrokerConfig config, NettyTransport transport, QuorumController controller, Lane lane) {
    this.nodeId = requireNonNull(config.kraft()).nodeId();
    this.enabled = FailoverSettings.of(config.settings()).early();
    this.network = new PeerNetwork(config, transport, lane);
    this.failover = network.newFailover(this::onDown);
    this.controller = controller;
    this.lane = lane;
  }

  void onImage(ClusterImage image) {
    if (targets.values().removeIf(old -> !old.broker.equals(image.broker(old.broker.id())))) {
      updatePeers();
    }
    closeHooks.keySet().retainAll(image.brokers().keySet());
    for (BrokerImage broker : image.brokers().values()) {
      if (enabled && broker.id() != nodeId && !targets.containsKey(broker.id())) {
        Target target = new Target(broker);
        targets.put(broker.id(), target);
        closeHooks.computeIfAbsent(broker.id(), id -> () -> lane.execute(() -> suspect(id)));
        checkReachable(target, 1);
      }
    }
  }

  /**
   * Takes a broker's heartbeat or fetch, on its event loop. The broker is running while that
   * connection is open, and is suspected when it closes.
   */
  void onRequest(RequestContext context, int broker) {
    Runnable hook = closeHooks.get(broker);
    if (hook != null) {
      network.inbound().onRequest(context, broker);
      context.closeHooks().add(hook);
    }
  }

  /** Probes every broker, because one may have died while another controller was active. */
  void suspectAll() {
    targets.keySet().forEach(this::suspect);
  }

  /** An Apache Kafka broker opens its ports only after it has been unfenced. */
  private void checkReachable(Target target, int attempt) {
    if (targets.get(target.broker.id()) != target) {
      return;
    }
    network.probe(
        target.broker,
        outcome -> {
          target.isReachable = outcome == EarlyFailover.Outcome.CONNECTED;
          if (target.isReachable) {
            updatePeers();
          } else {
            lane.schedule(BACKOFF.delayMs(attempt), () -> checkReachable(target, attempt + 1));
          }
        });
  }

  private void updatePeers() {
    failover.setPeers(
        targets.values().stream().filter(t -> t.isReachable).map(t -> t.broker).toList());
  }

  private void suspect(int broker) {
    if (controller.activeEpoch() >= 0) {
      failover.suspect(broker);
    }
  }

  private void onDown(BrokerImage broker) {
    // The metadata log remembers the verdict, and the broker's next heartbeat reverses it.
    failover.clear(broker.id());
    controller.onBrokerDown(broker.id(), broker.epoch());
  }
}
