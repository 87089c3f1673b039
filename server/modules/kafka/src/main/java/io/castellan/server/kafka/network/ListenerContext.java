package io.castellan.server.kafka.network;

import io.castellan.kafka.protocol.net.UnfinishedFrames;
import io.castellan.server.kafka.quota.ClientQuotaManager;
import io.castellan.server.metrics.MBeanNamePrefix;
import io.castellan.server.metrics.MetricRegistry;
import io.castellan.server.metrics.ThreadIdleTimeMeter;
import io.castellan.server.net.NettyTransport;
import java.util.List;

/**
 * State shared by the connections of all listeners.
 *
 * @param connectionQuotas limits the number of connections
 * @param produceLimiter limits queued Produce requests
 * @param partialFrames limits the memory of partially received requests
 * @param metrics counts connections and their traffic
 * @param advertisedChecker detects unreachable advertised listeners
 * @param startupGate delays client requests until the broker is ready
 */
public record ListenerContext(
    ConnectionQuotas connectionQuotas,
    ProduceMemoryLimiter produceLimiter,
    UnfinishedFrames partialFrames,
    SocketServerMetrics metrics,
    AdvertisedListenerChecker advertisedChecker,
    StartupGate startupGate,
    Authorizer authorizer,
    ClientQuotaManager quotas) {
  /** Returns a listener context without connection limits, memory limits, ACLs or client quotas. */
  public static ListenerContext unlimited() {
    return of(
        ConnectionQuotas.none(), ProduceMemoryLimiter.unbounded(), UnfinishedFrames.unbounded());
  }

  /**
   * Returns a listener context with the given connection and memory limits, and no ACLs or client
   * quotas.
   */
  public static ListenerContext of(
      ConnectionQuotas connectionQuotas,
      ProduceMemoryLimiter produceLimiter,
      UnfinishedFrames partialFrames) {
    return new ListenerContext(
        connectionQuotas,
        produceLimiter,
        partialFrames,
        new SocketServerMetrics(),
        new AdvertisedListenerChecker(),
        StartupGate.alreadyOpen(),
        Authorizer.ALLOW_ALL,
        ClientQuotaManager.none());
  }

  /** Returns a copy with the given ACLs and client quotas. */
  public ListenerContext with(Authorizer newAuthorizer, ClientQuotaManager newQuotas) {
    return new ListenerContext(
        connectionQuotas,
        produceLimiter,
        partialFrames,
        metrics,
        advertisedChecker,
        startupGate,
        newAuthorizer,
        newQuotas);
  }

  /**
   * Declares the metrics of the listeners and of the event loops that serve them.
   *
   * @param role {@code Broker} or {@code Controller}
   * @param startNanos the {@link System#nanoTime} before the event loops started
   */
  public void declareMetrics(
      MetricRegistry registry, String role, NettyTransport eventLoops, long startNanos) {
    metrics.declareMetrics(registry);
    produceLimiter.declareMetrics(registry);
    connectionQuotas.declareMetrics(registry);
    // Apache Kafka reports idle time separately for network threads and request handler threads.
    // Here the event loops do both jobs, so both metrics measure the event loops.
    ThreadIdleTimeMeter idle =
        new ThreadIdleTimeMeter(eventLoops::threadIds, eventLoops.size(), startNanos);
    for (String prefix : List.of("", role)) {
      registry.timeShare(
          new MBeanNamePrefix("kafka.server", "KafkaRequestHandlerPool")
              .metric(
                  prefix + "RequestHandlerAvgIdlePercent",
                  "Idle share of the event loops since startup, from 0 to 1"),
          idle::sinceStart);
    }
    registry.gauge(
        new MBeanNamePrefix("kafka.network", "SocketServer")
            .metric(
                "NetworkProcessorAvgIdlePercent",
                "Recent idle share of the event loops, from 0 to 1"),
        idle::recentRatio);
  }
}
