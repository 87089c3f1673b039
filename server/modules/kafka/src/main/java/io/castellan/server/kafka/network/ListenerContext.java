package io.castellan.server.kafka.network;

import io.castellan.kafka.protocol.net.UnfinishedFrames;
import io.castellan.server.kafka.quota.ClientQuotaManager;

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
}
