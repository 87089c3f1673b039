package io.castellan.server.kafka.zk.membership;

import io.castellan.server.config.ListenerSettings;
import io.castellan.server.kafka.controller.core.EarlyFailover;
import io.castellan.server.kafka.interbroker.BrokerLivenessProbe;
import io.castellan.server.kafka.interbroker.InterBrokerClientFactory;
import io.castellan.server.kafka.interbroker.PeerNetwork;
import io.castellan.server.kafka.metadata.BrokerEndpoint;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafkaclient.BrokerClient;
import io.castellan.server.kafkaclient.BrokerClientConfig;
import io.castellan.server.lane.Lane;
import java.util.List;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The connection to the controller on another broker, with a probe that detects when its process is
 * down. Owned by the controller lane.
 */
final class RemoteControllerConnection {
  private final Supplier<ClusterImage> image;
  private final InterBrokerClientFactory clientFactory;
  private final Supplier<BrokerClientConfig> clientConfig;
  private final ListenerSettings listeners;
  private final Lane lane;
  private final EarlyFailover failover;
  private @Nullable BrokerImage controller;
  private @Nullable BrokerClient client;
  private @Nullable BrokerLivenessProbe livenessProbe;

  /**
   * Creates the object that manages the connection to a remote controller.
   *
   * @param image supplies the cluster metadata, which names the current controller
   * @param listeners names the listener that is used to reach the controller
   * @param onControllerDown receives the ID of a controller whose process is down
   */
  RemoteControllerConnection(
      Supplier<ClusterImage> image,
      InterBrokerClientFactory clientFactory,
      Supplier<BrokerClientConfig> clientConfig,
      ListenerSettings listeners,
      PeerNetwork peers,
      Lane lane,
      IntConsumer onControllerDown) {
    this.image = image;
    this.clientFactory = clientFactory;
    this.clientConfig = clientConfig;
    this.listeners = listeners;
    this.lane = lane;
    this.failover = peers.newFailover(broker -> onControllerDown.accept(broker.id()));
  }

  /** Returns the controller, or null if it is unknown or has no usable endpoint. */
  @Nullable BrokerImage controller() {
    ClusterImage current = image.get();
    BrokerImage broker = current.broker(current.controllerId());
    return broker == null || endpoint(broker) == null ? null : broker;
  }

  /** Returns the control plane endpoint, falling back to the inter-broker endpoint. */
  private @Nullable BrokerEndpoint endpoint(BrokerImage broker) {
    return broker.endpoint(listeners.control(), listeners.interBroker());
  }

  /**
   * Returns a client for the controller, or null if there is none. The client is reused until the
   * controller changes.
   */
  @Nullable BrokerClient client() {
    BrokerImage current = controller();
    if (current == null || !current.equals(controller)) {
      close();
      BrokerEndpoint endpoint = current == null ? null : endpoint(current);
      controller = current;
      if (current != null && endpoint != null) {
        client = clientFactory.newClient(endpoint, clientConfig.get());
        livenessProbe = startLivenessProbe(client, current.id());
      }
    }
    return client;
  }

  private BrokerLivenessProbe startLivenessProbe(BrokerClient opened, int broker) {
    return new BrokerLivenessProbe(
        opened,
        lane,
        Long.MAX_VALUE,
        new BrokerLivenessProbe.LivenessListener() {
          @Override
          public void onRefused() {
            failover.suspect(broker);
          }

          @Override
          public void onResponded() {
            // Whether it is still the controller is decided by the election in ZooKeeper.
            failover.clear(broker);
          }
        });
  }

  /** Connects to the current controller if it is remote, and disconnects otherwise. */
  void onImageChanged(int self) {
    ClusterImage current = image.get();
    if (current.controllerId() != self) {
      client();
      failover.setPeers(
          current.brokers().values().stream().filter(broker -> broker.id() != self).toList());
    } else {
      close();
    }
  }

  void close() {
    if (livenessProbe != null) {
      livenessProbe.stop();
      livenessProbe = null;
    }
    if (client != null) {
      client.close();
      client = null;
    }
    controller = null;
    failover.setPeers(List.of());
  }
}
