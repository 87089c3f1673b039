package io.castellan.server.kafka.controller;

import io.castellan.server.config.ListenerSettings;
import io.castellan.server.kafka.cluster.BrokerImage;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.interbroker.BrokerLink;
import io.castellan.server.kafka.interbroker.BrokerLinks;
import io.castellan.server.kafka.interbroker.LinkSettings;
import io.castellan.server.kafka.peers.Pulse;
import io.castellan.server.kafka.znodes.BrokerEndpoint;
import io.castellan.server.lane.Lane;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The connection to the controller on another broker, with a probe that detects when its process is
 * down. Owned by the controller lane.
 */
final class ControllerLink {
  private final Supplier<ClusterImage> image;
  private final BrokerLinks links;
  private final Supplier<LinkSettings> settings;
  private final ListenerSettings listeners;
  private final Lane lane;
  private final IntConsumer onGone;
  private @Nullable BrokerImage controller;
  private @Nullable BrokerLink link;
  private @Nullable Pulse pulse;

  /**
   * Creates the connection holder.
   *
   * @param image supplies the current controller
   * @param listeners names the listener that is used to reach the controller
   * @param onControllerDown receives the ID of a controller whose process is down
   */
  ControllerLink(
      Supplier<ClusterImage> image,
      BrokerLinks links,
      Supplier<LinkSettings> settings,
      ListenerSettings listeners,
      Lane lane,
      IntConsumer onGone) {
    this.image = image;
    this.links = links;
    this.settings = settings;
    this.listeners = listeners;
    this.lane = lane;
    this.onGone = onGone;
  }

  /** Returns the controller, or null if it is unknown or has no usable endpoint. */
  @Nullable BrokerImage controller() {
    ClusterImage now = image.get();
    BrokerImage broker = now.broker(now.controllerId());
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
  @Nullable BrokerLink link() {
    BrokerImage now = controller();
    if (now == null || !now.equals(controller)) {
      close();
      BrokerEndpoint endpoint = now == null ? null : endpoint(now);
      controller = now;
      if (now != null && endpoint != null) {
        link = links.to(endpoint, settings.get());
        pulse = pulse(link, now.id());
      }
    }
    return link;
  }

  private Pulse pulse(BrokerLink opened, int broker) {
    return new Pulse(
        opened,
        lane,
        Long.MAX_VALUE,
        new Pulse.Outcomes() {
          @Override
          public void onGone() {
            onGone.accept(broker);
          }

          @Override
          public void onBack() {
            // Nothing to do: ZooKeeper determines who the controller is now.
          }
        });
  }

  /** Connects to the current controller if it is remote, and disconnects otherwise. */
  void onImage(boolean isOther) {
    if (isOther) {
      link();
    } else {
      close();
    }
  }

  void close() {
    if (pulse != null) {
      pulse.end();
      pulse = null;
    }
    if (link != null) {
      link.close();
      link = null;
    }
    controller = null;
  }
}
