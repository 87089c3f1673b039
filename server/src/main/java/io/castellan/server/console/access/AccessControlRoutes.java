package io.castellan.server.console.access;

import io.castellan.server.console.client.ClusterAccess;
import io.castellan.server.console.web.RouteTable;

/** The pages and API endpoints for ACLs, SCRAM users and quotas. */
public final class AccessControlRoutes {
  private AccessControlRoutes() {}

  /** Adds the routes. */
  public static void addTo(RouteTable routes, ClusterAccess cluster) {}
}
