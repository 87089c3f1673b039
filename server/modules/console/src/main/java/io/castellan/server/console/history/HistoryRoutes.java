package io.castellan.server.console.history;

import io.castellan.server.console.web.RouteTable;

/**
 * The console routes for metric history: the API endpoint that supplies chart data, and the page
 * with a topic's charts.
 */
public final class HistoryRoutes {
  private HistoryRoutes() {}

  /** The parameters of the console page that shows a topic's metric charts. */
  public record TopicPage(String topic) {}

  /** Registers the console's HTTP routes for metric history. */
  public static void addTo(RouteTable routes, ClusterMetricHistory history) {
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
