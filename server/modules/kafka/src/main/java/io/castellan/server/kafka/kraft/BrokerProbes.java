package io.castellan.server.kafka.kraft;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.KraftSettings;
import io.castellan.server.config.RetryBackoff;
import io.castellan.server.kafka.kraft.controller.QuorumController;
import io.castellan.server.kafka.metadata.BrokerEndpoint;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.network.RequestContext;
import io.castellan.server.lane.Lane;
import io.castellan.server.net.Dialer;
import io.castellan.server.net.NettyTransport;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.util.concurrent.Future;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Notices that a broker's process has died, long before its session expires: its host then refuses
 * connections to its port. A refusal counts only if this controller has reached the port before, so
 * an address that is meant for other networks cannot make a broker look dead. Standby controllers
 * check that too, because a combined node takes its broker with it. Owned by the node's lane.
 *
 * <p>A probe is a bare TCP connection, since a controller has no credentials for brokers'
 * listeners.
 */
final class BrokerProbes {
  private static final int REFUSALS = 2;
  private static final int RETRY_MS = 50;
  private static final int CONNECT_TIMEOUT_MS = 2_000;
  private static final RetryBackoff BACKOFF = new RetryBackoff(250, 60_000);

  /** How often a suspected broker is probed. A dying process closes its sockets one by one. */
  private static final int ATTEMPTS = 6;

  private enum Outcome {
    CONNECTED,
    REFUSED,
    UNKNOWN
  }

  private static final class Target {
    final BrokerImage broker;
    boolean isReachable;
    boolean isSuspected;

    Target(BrokerImage broker) {
      this.broker = broker;
    }
  }

  private final KraftSettings settings;
  private final String preferredListener;
  private final NettyTransport transport;
  private final QuorumController controller;
  private final Lane lane;
  private final Map<Integer, Target> targets = new HashMap<>();
  private final Map<Integer, Runnable> closeHooks = new ConcurrentHashMap<>();

  BrokerProbes(
      BrokerConfig config, NettyTransport transport, QuorumController controller, Lane lane) {
    this.settings = requireNonNull(config.kraft());
    this.preferredListener = config.listeners().interBroker();
    this.transport = transport;
    this.controller = controller;
    this.lane = lane;
  }

  void onImage(ClusterImage image) {
    targets.values().removeIf(target -> !target.broker.equals(image.broker(target.broker.id())));
    closeHooks.keySet().retainAll(image.brokers().keySet());
    for (BrokerImage broker : image.brokers().values()) {
      if (broker.id() != settings.nodeId()
          && !broker.endpoints().isEmpty()
          && !targets.containsKey(broker.id())) {
        Target target = new Target(broker);
        targets.put(broker.id(), target);
        closeHooks.computeIfAbsent(broker.id(), id -> () -> lane.execute(() -> suspect(id)));
        checkReachable(target, 1);
      }
    }
  }

  /** Probes the broker when the connection of its heartbeats closes. Called on that event loop. */
  void onHeartbeat(RequestContext context, int broker) {
    Runnable hook = closeHooks.get(broker);
    if (hook != null) {
      context.closeHooks().add(hook);
    }
  }

  /** Probes every broker, because one may have died while another controller was active. */
  void suspectAll() {
    List.copyOf(targets.keySet()).forEach(this::suspect);
  }

  /** An Apache Kafka broker opens its ports only after it has been unfenced. */
  private void checkReachable(Target target, int attempt) {
    probe(
        target,
        outcome -> {
          target.isReachable = outcome == Outcome.CONNECTED;
          if (!target.isReachable) {
            lane.schedule(BACKOFF.delayMs(attempt), () -> checkReachable(target, attempt + 1));
          }
        });
  }

  private void suspect(int broker) {
    Target target = targets.get(broker);
    if (target != null
        && target.isReachable
        && !target.isSuspected
        && controller.activeEpoch() >= 0) {
      target.isSuspected = true;
      checkDown(target, 0, ATTEMPTS);
    }
  }

  private void checkDown(Target target, int refusals, int attempts) {
    probe(
        target,
        outcome -> {
          int inARow = outcome == Outcome.REFUSED ? refusals + 1 : 0;
          if (inARow == REFUSALS) {
            controller.onBrokerDown(target.broker.id(), target.broker.epoch());
          }
          target.isSuspected = inARow < REFUSALS && attempts > 1;
          if (target.isSuspected) {
            lane.schedule(RETRY_MS, () -> checkDown(target, inARow, attempts - 1));
          }
        });
  }

  private void probe(Target target, Consumer<Outcome> done) {
    if (targets.get(target.broker.id()) != target) {
      return;
    }
    BrokerEndpoint endpoint =
        requireNonNullElse(
            target.broker.endpoint(preferredListener), target.broker.endpoints().get(0));
    Bootstrap bootstrap =
        new Bootstrap()
            .group(transport.eventLoops())
            .channel(transport.clientChannel())
            .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MS)
            .handler(
                new ChannelInitializer<Channel>() {
                  @Override
                  protected void initChannel(Channel channel) {}
                });
    new Dialer()
        .connect(bootstrap, InetSocketAddress.createUnresolved(endpoint.host(), endpoint.port()))
        .addListener(
            (Future<Channel> connected) -> {
              Outcome outcome =
                  connected.isSuccess()
                      ? Outcome.CONNECTED
                      : Dialer.isRefusal(connected.cause()) ? Outcome.REFUSED : Outcome.UNKNOWN;
              if (connected.isSuccess()) {
                connected.getNow().close();
              }
              lane.execute(() -> done.accept(outcome));
            });
  }
}
