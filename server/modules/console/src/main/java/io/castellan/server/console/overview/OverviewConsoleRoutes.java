package io.castellan.server.console.overview;

import io.castellan.server.console.alerts.AlertMonitor;
import io.castellan.server.console.client.WebConsoleClusterConnectionSettings;
import io.castellan.server.console.health.ClusterHealthInspector;
import io.castellan.server.console.health.ClusterHealthSnapshot;
import io.castellan.server.console.health.ClusterProblem;
import io.castellan.server.console.health.ClusterProblemDetector;
import io.castellan.server.console.history.ClusterMetricHistory;
import io.castellan.server.console.web.NoHttpRequestParameters;
import io.castellan.server.console.web.WebConsoleRouteTable;
import io.castellan.server.console.web.WebConsoleSession;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The start page and the API endpoint for the cluster's health and its current problems. */
public final class OverviewConsoleRoutes {
  private static final String SUMMARY = "Describe the cluster's health and its current problems";

  private final WebConsoleClusterConnectionSettings cluster;
  private final ClusterMetricHistory history;
  private final @Nullable AlertMonitor alerts;

  private OverviewConsoleRoutes(
      WebConsoleClusterConnectionSettings cluster,
      ClusterMetricHistory history,
      @Nullable AlertMonitor alerts) {
    this.cluster = cluster;
    this.history = history;
    this.alerts = alerts;
  }

  /**
   * Registers the console's HTTP routes for the cluster overview.
   *
   * @param alerts null if no webhook is configured
   */
  public static void addTo(
      WebConsoleRouteTable routes,
      WebConsoleClusterConnectionSettings cluster,
      ClusterMetricHistory history,
      @Nullable AlertMonitor alerts) {
    OverviewConsoleRoutes overview = new OverviewConsoleRoutes(cluster, history, alerts);
    routes
        .query("/", SUMMARY, NoHttpRequestParameters.class, ClusterOverview.class, overview::fetch)
        .pageOnly("overview/overview.jte");
    routes.query(
        "/overview",
        SUMMARY,
        NoHttpRequestParameters.class,
        ClusterOverview.class,
        overview::fetch);
  }

  private ClusterOverview fetch(WebConsoleSession session, NoHttpRequestParameters input) {
    ClusterHealthSnapshot snapshot =
        session
            .attachment(
                ClusterHealthInspector.class, () -> new ClusterHealthInspector(cluster, history))
            .inspect(session.hasKafka() ? session.kafka() : null);
    List<ClusterProblem> problems = ClusterProblemDetector.detect(snapshot);
    KafkaClusterSummary kafka =
        snapshot.kafka() == null
            ? null
            : KafkaClusterSummary.of(
                snapshot.kafka(),
                snapshot.mayDescribeCluster() ? history.latestThroughput() : null);
    return ClusterOverview.of(
        snapshot,
        problems,
        kafka,
        alerts == null
            ? null
            : AlertSummary.of(alerts, cluster.config().alerts(), snapshot, problems),
        session.hasKafka() && history.reasonUnavailable() == null);
  }
}
