package io.castellan.server.kafka.broker;

import io.castellan.server.config.ConfigException;
import io.castellan.server.config.CruiseControlSettings;
import io.castellan.server.config.Settings;
import io.castellan.server.kafka.metrics.cruisecontrol.CruiseControlReporter;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.net.BlockingTaskThreadPools;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs Cruise Control's reporter while {@code metric.reporters} names it. Thread-safe. */
final class MetricReporters implements Consumer<Settings>, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(MetricReporters.class);

  private final MetricRegistry registry;
  private final BrokerNetworkLayer network;
  private final int brokerId;
  private volatile Settings settings;

  // Guarded by this object's lock.
  private @Nullable CruiseControlReporter running;
  private boolean closed;

  /**
   * Starts the reporter if it is named.
   *
   * @throws ConfigException if its keys are invalid
   */
  MetricReporters(
      Settings settings, MetricRegistry registry, BrokerNetworkLayer network, int brokerId) {
    this.settings = settings;
    this.registry = registry;
    this.network = network;
    this.brokerId = brokerId;
    update();
  }

  /** Follows a dynamic change, on another thread because the reporter's login may block. */
  @Override
  public void accept(Settings effective) {
    boolean changed = isNamed(effective) != isNamed(settings);
    settings = effective;
    if (changed) {
      BlockingTaskThreadPools.logins()
          .execute(() -> {
            try {
              update();
            } catch (ConfigException e) {
              log.warn("Cannot start Cruise Control's metrics reporter: {}", e.getMessage());
            }
          });
    }
  }

  private static boolean isNamed(Settings config) {
    return config.getList("metric.reporters").contains(CruiseControlSettings.REPORTER);
  }

  private synchronized void update() {
    boolean wanted = !closed && isNamed(settings);
    if (wanted && running == null) {
      running =
          new CruiseControlReporter(settings, network.listeners().address(0), network.transport());
      running.start(registry, brokerId);
    } else if (!wanted && running != null) {
      running.close();
      running = null;
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    update();
  }
}
