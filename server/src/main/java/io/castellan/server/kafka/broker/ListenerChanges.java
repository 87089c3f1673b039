package io.castellan.server.kafka.broker;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ListenerSettings;
import io.castellan.server.kafka.AdvertisedWatch;
import io.castellan.server.kafka.KafkaListener;
import io.castellan.server.kafka.cluster.BrokerImage;
import io.castellan.server.kafka.cluster.ClusterImage;
import io.castellan.server.kafka.controller.ClusterMember;
import io.castellan.server.kafka.handler.ListenerTrial;
import io.castellan.server.kafka.znodes.BrokerEndpoint;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.Timer;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies dynamic listener config (KIP-226) in this order: security, bound addresses, then the
 * broker's registration, from which the controller, other brokers and clients learn the change. The
 * connections of removed listeners are closed last.
 *
 * <p>Owned by a lane that may block on disk and DNS. {@link #check} can be called from any thread
 * that may block.
 */
final class ListenerChanges implements ListenerTrial {
  private static final Logger log = LoggerFactory.getLogger(ListenerChanges.class);

  /**
   * Delay before a removed listener's connections are closed, so that the client that requested the
   * change over it still gets its response.
   */
  private static final int FAREWELL_MS = 1_000;

  /**
   * Maximum time that connections to a new listener wait for the cluster metadata to include that
   * listener.
   */
  private static final int TOLD_WITHIN_MS = 5_000;

  private final CurrentSecurity security;
  private final Listeners listeners;
  private final ClusterMember member;
  private final AdvertisedWatch watch;
  private final Lane lane;

  /**
   * Creates a reconfigurer.
   *
   * @param member updates the broker's registration
   * @param watch notified of the advertised endpoints
   */
  ListenerChanges(
      CurrentSecurity security,
      Listeners listeners,
      ClusterMember member,
      AdvertisedWatch watch,
      Lane lane) {
    this.security = security;
    this.listeners = listeners;
    this.member = member;
    this.watch = watch;
    this.lane = lane;
  }

  @Override
  public void check(ListenerSettings then) {
    try {
      security.tryOut(then, listeners.settings().security().keySet());
      listeners.tryOut(then);
    } catch (IOException e) {
      throw new ConfigException(String.valueOf(e.getMessage()));
    }
  }

  /** Schedules a listener update if this broker's dynamic config has changed. */
  void onImage(ClusterImage before, ClusterImage after) {
    String brokerId = String.valueOf(member.metadataCache().brokerId());
    Map<String, String> brokerConfig = after.brokerConfig(brokerId);
    if (!brokerConfig.equals(before.brokerConfig(brokerId))) {
      lane.execute(() -> onSettings(brokerConfig));
    }
  }

  /** Applies a change to this broker's dynamic config. Failures are logged. */
  void onSettings(Map<String, String> own) {
    ListenerSettings now = listeners.settings();
    ListenerSettings then = security.update(own);
    if (then == null || isSame(now, then)) {
      return;
    }
    List<KafkaListener> removed;
    try {
      removed = listeners.change(then);
    } catch (IOException e) {
      log.error(
          "Failed to reconfigure the listeners; keeping the previous ones: {}", e.getMessage());
      return;
    }
    member.reviseRegistration();
    member
        .metadataCache()
        .await(this::tells, TOLD_WITHIN_MS, image -> listeners.accept(), listeners::accept);
    Timer unused = lane.schedule(FAREWELL_MS, () -> listeners.end(removed));
    for (BrokerEndpoint told : listeners.advertised()) {
      watch.onAdvertised(told.listener(), told.host(), told.port());
    }
  }

  private static boolean isSame(ListenerSettings now, ListenerSettings then) {
    return then.listeners().equals(now.listeners())
        && then.advertised().equals(now.advertised())
        && then.listeners().stream().allMatch(endpoint -> now.keeps(endpoint.name(), then));
  }

  private boolean tells(ClusterImage image) {
    BrokerImage broker = image.broker(member.metadataCache().brokerId());
    return broker != null
        && listeners.advertised().stream()
            .allMatch(endpoint -> endpoint.equals(broker.endpoint(endpoint.listener())));
  }
}
