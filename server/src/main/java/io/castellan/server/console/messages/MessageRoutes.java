package io.castellan.server.console.messages;

import io.castellan.server.console.client.ClusterAccess;
import io.castellan.server.console.web.RouteTable;

/** The pages and API endpoints for browsing, searching, producing and exporting records. */
public final class MessageRoutes {
  private MessageRoutes() {}

  /** Adds the routes. */
  public static void addTo(RouteTable routes, ClusterAccess cluster) {}
}
