package io.castellan.server.console.groups;

import io.castellan.server.console.client.ClusterAccess;
import io.castellan.server.console.web.RouteTable;

/** The pages and API endpoints for consumer groups of every type, their lag and their offsets. */
public final class GroupRoutes {
  private GroupRoutes() {}

  /** Adds the routes. */
  public static void addTo(RouteTable routes, ClusterAccess cluster) {}
}
