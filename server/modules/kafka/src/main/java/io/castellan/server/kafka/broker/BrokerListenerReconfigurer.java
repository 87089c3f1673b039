package io.castellan.server.kafka.broker;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.ListenerSettings;
import io.castellan.server.kafka.handler.config.ListenerConfigValidator;
import io.castellan.server.kafka.membership.BrokerLifecycle;
import io.castellan.server.kafka.metadata.BrokerEndpoint;
import io.castellan.server.kafka.metadata.BrokerImage;
import io.castellan.server.kafka.metadata.ClusterImage;
import io.castellan.server.kafka.network.AdvertisedListenerChecker;
import io.castellan.server.kafka.network.KafkaListener;
import io.castellan.server.kafka.security.runtime.ListenerSecurityManager;
import io.castellan.server.lane.Lane;
import io.castellan.server.lane.ScheduledTaskHandle;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies dynamic listener config (KIP-226). It first updates the security config, then binds the
 * new addresses, and then updates the broker's registration, which announces the change. The
 * connections of removed listeners are closed last.
 *
 * <p>Owned by a lane that may block on disk and DNS. {@link #check} can be called from any thread
 * that may block.
 */
final class BrokerListenerReconfigurer implements ListenerConfigValidator {
  private static final Logger log = LoggerFactory.getLogger(BrokerListenerReconfigurer.class);

  /**
   * The delay before a removed listener's connections are closed. The client that requested the
   * removal may be connected to that listener, and must still get its response.
   */
  private static final int CLOSE_DELAY_MS = 1_000;

  /**
   * Maximum time that connections to a new listener wait for the cluster metadata to include that
   * listener.
   */
  private static final int METADATA_WAIT_MS = 5_000;

  /** How often an unusable config is tried again. A file, a port or a name may have come back. */
  private static final int RETRY_MS = 60_000;

  private final ListenerSecurityManager security;
  private final BrokerListenerManager listeners;
  private final BrokerLifecycle lifecycle;
  private final AdvertisedListenerChecker advertisedChecker;
  private final Lane lane;
  private @Nullable ScheduledTaskHandle retry;

  /**
   * Creates the object that applies dynamic listener config changes.
   *
   * @param lifecycle updates the broker's registration
   * @param advertisedChecker is notified of the advertised endpoints
   */
  BrokerListenerReconfigurer(
      ListenerSecurityManager security,
      BrokerListenerManager listeners,
      BrokerLifecycle lifecycle,
      AdvertisedListenerChecker advertisedChecker,
      Lane lane) {
    this.security = security;
    this.listeners = listeners;
    this.lifecycle = lifecycle;
    this.advertisedChecker = advertisedChecker;
    this.lane = lane;
  }

  @Override
  public void check(ListenerSettings updated) {
    try {
      security.validate(updated, listeners.settings().security().keySet());
      listeners.checkPortsAvailable(updated);
    } catch (IOException e) {
      throw new ConfigException(String.valueOf(e.getMessage()));
    }
  }

  /** Schedules a listener update if this broker's dynamic config has changed. */
  void onImage(ClusterImage before, ClusterImage after) {
    String brokerId = String.valueOf(lifecycle.metadataCache().brokerId());
    Map<String, String> brokerConfig = after.brokerConfig(brokerId);
    if (!brokerConfig.equals(before.brokerConfig(brokerId))) {
      lane.execute(() -> reconfigure(brokerConfig));
    }
  }

  /** Applies a change to this broker's dynamic config. Failures are logged. */
  void reconfigure(Map<String, String> dynamicConfig) {
    if (retry != null) {
      retry.cancel();
      retry = null;
    }
    try {
      apply(security.update(dynamicConfig));
      if (!security.isDegraded()) {
        return;
      }
    } catch (IOException e) {
      log.error(
          "Failed to reconfigure the listeners; keeping the previous ones: {}", e.getMessage());
    } catch (RuntimeException | StackOverflowError e) {
      log.error("Failed to reconfigure the listeners", e);
    }
    retry = lane.schedule(RETRY_MS, () -> reconfigure(dynamicConfig));
  }

  private void apply(ListenerSettings updated) throws IOException {
    if (isSame(listeners.settings(), updated)) {
      return;
    }
    List<KafkaListener> removed = listeners.reconfigure(updated);
    lifecycle.updateRegistration();
    lifecycle
        .metadataCache()
        .awaitImage(
            this::hasAdvertisedEndpoints,
            METADATA_WAIT_MS,
            image -> listeners.accept(),
            listeners::accept);
    ScheduledTaskHandle _ = lane.schedule(CLOSE_DELAY_MS, () -> listeners.closeRemoved(removed));
    for (BrokerEndpoint endpoint : listeners.advertised()) {
      advertisedChecker.onAdvertised(endpoint.listener(), endpoint.host(), endpoint.port());
    }
  }

  private static boolean isSame(ListenerSettings current, ListenerSettings updated) {
    return updated.listeners().equals(current.listeners())
        && updated.advertised().equals(current.advertised())
        && updated.listeners().stream()
            .allMatch(endpoint -> current.keeps(endpoint.name(), updated));
  }

  private boolean hasAdvertisedEndpoints(ClusterImage image) {
    BrokerImage broker = image.broker(lifecycle.metadataCache().brokerId());
    return broker != null
        && listeners.advertised().stream()
            .allMatch(endpoint -> endpoint.equals(broker.endpoint(endpoint.listener())));
  }
}
