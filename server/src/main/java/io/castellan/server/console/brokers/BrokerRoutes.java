package io.castellan.server.console.brokers;

import io.castellan.server.console.client.ClusterAccess;
import io.castellan.server.console.web.RouteTable;

/** The pages and API endpoints for brokers, leader elections and partition reassignments. */
public final class BrokerRoutes {
  private BrokerRoutes() {}

  /** Adds the routes. */
  public static void addTo(RouteTable routes, ClusterAccess cluster) {}
}
