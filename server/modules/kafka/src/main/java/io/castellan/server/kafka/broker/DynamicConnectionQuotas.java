package io.castellan.server.kafka.broker;

import io.castellan.server.config.BrokerConfig;
import io.castellan.server.config.Settings;
import io.castellan.server.config.SocketLimits;
import io.castellan.server.kafka.network.ConnectionQuotas;
import io.castellan.server.lane.Clock;
import io.castellan.server.net.BlockingTaskThreadPools;
import java.net.InetAddress;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** Keeps the connection limits of all listeners in step with the broker's config. */
public final class DynamicConnectionQuotas {
  private final ConnectionLimitResolver overrideResolver;
  private final ScheduledExecutorService timer;
  private final Executor dnsExecutor;
  private final String interBrokerListener;
  private final ConnectionQuotas quotas;

  // Guarded by this object's monitor.
  private SocketLimits limits;
  private boolean retryPending;

  public DynamicConnectionQuotas(BrokerConfig config, ScheduledExecutorService timer) {
    this(config, timer, BlockingTaskThreadPools.dns(), InetAddress::getAllByName);
  }

  DynamicConnectionQuotas(
      BrokerConfig config,
      ScheduledExecutorService timer,
      Executor dnsExecutor,
      ConnectionLimitResolver.DnsLookup lookup) {
    this.overrideResolver = new ConnectionLimitResolver(lookup);
    this.timer = timer;
    this.dnsExecutor = dnsExecutor;
    this.interBrokerListener = config.listeners().interBroker();
    this.limits = config.sockets();
    this.quotas = new ConnectionQuotas(quotaConfig(limits), Clock.SYSTEM);
    scheduleRetry();
  }

  public ConnectionQuotas quotas() {
    return quotas;
  }

  /** Applies dynamically changed connection limits. Callable from any thread. */
  public synchronized void update(Settings settings) {
    limits = SocketLimits.of(settings);
    quotas.update(quotaConfig(limits));
    scheduleRetry();
  }

  /** DNS may come up after the broker, and a host may be created after its override. */
  private synchronized void scheduleRetry() {
    if (!retryPending && overrideResolver.hasUnresolved() && !timer.isShutdown()) {
      retryPending = true;
      Future<?> _ =
          timer.schedule(
              () -> dnsExecutor.execute(this::retry),
              ConnectionQuotaDnsResolver.RETRY_INTERVAL_MS,
              TimeUnit.MILLISECONDS);
    }
  }

  private void retry() {
    overrideResolver.retry();
    synchronized (this) {
      retryPending = false;
      quotas.update(quotaConfig(limits));
      scheduleRetry();
    }
  }

  private ConnectionQuotas.Config quotaConfig(SocketLimits sockets) {
    return new ConnectionQuotas.Config(
        sockets.maxConnections(),
        sockets.maxConnectionsPerIp(),
        overrideResolver.byAddress(sockets.maxConnectionsByHost()),
        sockets.connectionRate(),
        sockets.maxConnectionsByListener(),
        sockets.connectionRateByListener(),
        interBrokerListener);
  }
}
