package io.castellan.server.console.zookeeper;

import io.castellan.server.console.client.ClusterAccess;
import io.castellan.server.console.web.RouteTable;

/** The pages and API endpoints for znodes, sessions, watches and the ensemble. */
public final class ZooKeeperRoutes {
  private ZooKeeperRoutes() {}

  /** Adds the routes. */
  public static void addTo(RouteTable routes, ClusterAccess cluster) {}
}
