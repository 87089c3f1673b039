package io.castellan.server.kafka;

import io.castellan.kafka.protocol.net.UnfinishedFrames;
import io.castellan.server.kafka.quota.ClientQuotas;

/**
 * State shared by the connections of all listeners.
 *
 * @param limits limits the number of connections
 * @param budget limits queued Produce requests
 * @param partialFrames limits the memory of partially received requests
 * @param clients counts connections by client software
 * @param advertisedChecker detects unreachable advertised listeners
 * @param startupGate holds back clients until the broker is ready
 */
public record Reception(
    ConnectionLimits limits,
    RequestBudget budget,
    UnfinishedFrames unfinished,
    ClientCensus clients,
    AdvertisedWatch advertised,
    Opening opening,
    Authorizer authorizer,
    ClientQuotas quotas) {
  /** Returns a context without limits. */
  public static Reception unlimited() {
    return of(ConnectionLimits.none(), RequestBudget.unbounded(), UnfinishedFrames.unbounded());
  }

  /** Returns a context with these limits and no ACLs or client quotas. */
  public static Reception of(
      ConnectionLimits limits, RequestBudget budget, UnfinishedFrames unfinished) {
    return new Reception(
        limits,
        budget,
        unfinished,
        new ClientCensus(),
        new AdvertisedWatch(),
        Opening.done(),
        Authorizer.OPEN,
        ClientQuotas.none());
  }
}
