package io.castellan.server.console.overview;

import io.castellan.server.console.client.ClusterAccess;
import io.castellan.server.console.health.ClusterInspector;
import io.castellan.server.console.web.NoParameters;
import io.castellan.server.console.web.RouteHandler;
import io.castellan.server.console.web.RouteTable;

/** The pages and API endpoints for the cluster's health and its current problems. */
public final class OverviewRoutes {
  private static final String SUMMARY = "Describe the cluster's health and its current problems";
  private static final String TEMPLATE = "overview/overview.jte";

  private OverviewRoutes() {}

  /** Adds the routes. */
  public static void addTo(RouteTable routes, ClusterAccess cluster) {
    RouteHandler<NoParameters, ClusterOverview> handler =
        (session, input) ->
            ClusterOverview.of(
                session
                    .attachment(ClusterInspector.class, () -> new ClusterInspector(cluster))
                    .inspect(session.hasKafka() ? session.kafka() : null));
    routes
        .query("/", SUMMARY, NoParameters.class, ClusterOverview.class, handler)
        .pageOnly(TEMPLATE);
    routes.query("/overview", SUMMARY, NoParameters.class, ClusterOverview.class, handler);
  }
}
