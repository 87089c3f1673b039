package io.castellan.server.console.history;

import io.castellan.server.console.web.ConsoleRouteTable;

/** The API endpoint that the charts read, and a topic's history page. */
public final class MetricHistoryConsoleRoutes {
  private MetricHistoryConsoleRoutes() {}

  /** The topic whose charts a page shows. */
  public record TopicPage(String topic) {}

  /** Adds the routes. */
  public static void addTo(ConsoleRouteTable routes, ClusterMetricHistory history) {
    routes.query(
        "/history/{metric}",
        "Get the history of the cluster, a topic, a broker or a group",
        MetricChartQuery.class,
        MetricChartData.class,
        (session, query) -> MetricChartData.fetch(session, query, history));
    routes
        .query(
            "/topics/{topic}/history",
            "Show a topic's charts",
            TopicPage.class,
            TopicPage.class,
            (session, page) -> {
              session.kafka().topic(page.topic());
              return page;
            })
        .pageOnly("history/topic.jte");
  }
}
