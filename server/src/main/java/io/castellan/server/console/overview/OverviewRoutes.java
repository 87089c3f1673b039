package io.castellan.server.console.overview;

import io.castellan.server.console.client.ClusterAccess;
import io.castellan.server.console.web.RouteTable;

/** The pages and API endpoints for the cluster's health and its current problems. */
public final class OverviewRoutes {
  private OverviewRoutes() {}

  /** Adds the routes. */
  public static void addTo(RouteTable routes, ClusterAccess cluster) {}
}
