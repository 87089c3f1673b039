package io.castellan.server.console.amqp;

import io.castellan.server.console.history.MetricChartData;
import io.castellan.server.console.web.NoParameters;
import io.castellan.server.console.web.RouteTable;
import io.castellan.server.console.web.UserSession;
import io.castellan.server.ops.client.ClusterConnectionConfig;
import io.castellan.server.ops.client.ManagementClient;
import java.util.function.Function;

/** The routes of the AMQP section. */
public final class AmqpRoutes {
  private AmqpRoutes() {}

  public static void addTo(RouteTable routes, ClusterConnectionConfig cluster) {
    Function<UserSession, ManagementClient> api = session -> session.amqp(cluster);
    String summary = "Describe the AMQP cluster's health, totals and nodes";
    routes
        .query(
            cluster.isAmqpOnly() ? "/" : "/amqp",
            summary,
            NoParameters.class,
            AmqpOverview.class,
            (session, input) -> AmqpOverview.fetch(api.apply(session)))
        .pageOnly("amqp/overview.jte");
    routes.query(
        "/amqp/overview",
        summary,
        NoParameters.class,
        AmqpOverview.class,
        (session, input) -> AmqpOverview.fetch(api.apply(session)));
    routes.query(
        "/amqp/history/{metric}",
        "Get the history of the AMQP cluster, a queue or an exchange",
        AmqpChart.class,
        MetricChartData.class,
        (session, chart) -> chart.fetch(api.apply(session)));
    QueuePageRoutes.addTo(routes, api);
    ExchangePageRoutes.addTo(routes, api);
    ConnectionPageRoutes.addTo(routes, api);
    AdminRoutes.addTo(routes, api);
    UserPageRoutes.addTo(routes, api);
    TopicPermissionRoutes.addTo(routes, api);
    LimitPageRoutes.addTo(routes, api);
    DefinitionsPageRoutes.addTo(routes, api);
    ShovelPageRoutes.addTo(routes, api);
  }
}
