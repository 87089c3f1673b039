package io.castellan.server.console.overview;

import io.castellan.server.console.alerts.AlertMonitor;
import io.castellan.server.console.client.ClusterAccess;
import io.castellan.server.console.health.ClusterInspector;
import io.castellan.server.console.health.ClusterSnapshot;
import io.castellan.server.console.health.Problem;
import io.castellan.server.console.health.ProblemDetector;
import io.castellan.server.console.history.ClusterHistory;
import io.castellan.server.console.web.ConsoleSession;
import io.castellan.server.console.web.NoParameters;
import io.castellan.server.console.web.RouteTable;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The start page and the API endpoint for the cluster's health and its current problems. */
public final class OverviewRoutes {
  private static final String SUMMARY = "Describe the cluster's health and its current problems";

  private final ClusterAccess cluster;
  private final ClusterHistory history;
  private final @Nullable AlertMonitor alerts;

  private OverviewRoutes(
      ClusterAccess cluster, ClusterHistory history, @Nullable AlertMonitor alerts) {
    this.cluster = cluster;
    this.history = history;
    this.alerts = alerts;
  }

  /**
   * Adds the routes.
   *
   * @param alerts null if no webhook is configured
   */
  public static void addTo(
      RouteTable routes,
      ClusterAccess cluster,
      ClusterHistory history,
      @Nullable AlertMonitor alerts) {
    OverviewRoutes overview = new OverviewRoutes(cluster, history, alerts);
    routes
        .query("/", SUMMARY, NoParameters.class, ClusterOverview.class, overview::fetch)
        .pageOnly("overview/overview.jte");
    routes.query("/overview", SUMMARY, NoParameters.class, ClusterOverview.class, overview::fetch);
  }

  private ClusterOverview fetch(ConsoleSession session, NoParameters input) {
    ClusterSnapshot snapshot =
        session
            .attachment(ClusterInspector.class, () -> new ClusterInspector(cluster, history))
            .inspect(session.hasKafka() ? session.kafka() : null);
    List<Problem> problems = ProblemDetector.detect(snapshot);
    KafkaSummary kafka =
        snapshot.kafka() == null
            ? null
            : KafkaSummary.of(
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
