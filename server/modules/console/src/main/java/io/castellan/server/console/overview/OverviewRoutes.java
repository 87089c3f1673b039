package io.castellan.server.console.overview;

import io.castellan.server.console.alerts.AlertMonitor;
import io.castellan.server.console.health.GroupLagLookup;
import io.castellan.server.console.history.ClusterMetricHistory;
import io.castellan.server.console.web.NoParameters;
import io.castellan.server.console.web.RouteTable;
import io.castellan.server.console.web.UserSession;
import io.castellan.server.ops.AmqpLoginException;
import io.castellan.server.ops.client.ClusterConnectionConfig;
import io.castellan.server.ops.health.AmqpHealth;
import io.castellan.server.ops.health.ClusterHealthInspector;
import io.castellan.server.ops.health.ClusterHealthSnapshot;
import io.castellan.server.ops.health.ClusterProblem;
import io.castellan.server.ops.health.ClusterProblemDetector;
import io.castellan.server.ops.health.KraftStatus;
import io.castellan.server.ops.health.SkippedHealthCheck;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The start page and the API endpoint for the cluster's health and its current problems. */
public final class OverviewRoutes {
  private static final String SUMMARY = "Describe the cluster's health and its current problems";

  private final ClusterConnectionConfig cluster;
  private final ClusterMetricHistory history;
  private final @Nullable AlertMonitor alerts;

  private OverviewRoutes(
      ClusterConnectionConfig cluster,
      ClusterMetricHistory history,
      @Nullable AlertMonitor alerts) {
    this.cluster = cluster;
    this.history = history;
    this.alerts = alerts;
  }

  /**
   * Registers the console's HTTP routes for the cluster overview.
   *
   * @param alerts null if alerts are off
   */
  public static void addTo(
      RouteTable routes,
      ClusterConnectionConfig cluster,
      ClusterMetricHistory history,
      @Nullable AlertMonitor alerts) {
    OverviewRoutes overview = new OverviewRoutes(cluster, history, alerts);
    routes
        .query("/", SUMMARY, NoParameters.class, ClusterOverview.class, overview::fetch)
        .pageOnly("overview/overview.jte");
    routes.query("/overview", SUMMARY, NoParameters.class, ClusterOverview.class, overview::fetch);
    routes
        .query(
            "/brokers/quorum",
            "Describe the metadata quorum, the fenced brokers and the features of a KRaft cluster",
            NoParameters.class,
            KraftStatus.class,
            (session, input) -> overview.inspector(session).inspectKraft(session.kafka()))
        .page("brokers/quorum.jte");
  }

  private ClusterHealthInspector inspector(UserSession session) {
    return session.attachment(
        ClusterHealthInspector.class,
        () -> new ClusterHealthInspector(cluster, new GroupLagLookup(cluster.config(), history)));
  }

  private ClusterOverview fetch(UserSession session, NoParameters input) {
    ClusterHealthSnapshot snapshot =
        inspector(session).inspect(session.hasKafka() ? session.kafka() : null);
    List<ClusterProblem> problems = new ArrayList<>(ClusterProblemDetector.detect(snapshot));
    List<SkippedHealthCheck> notChecked = new ArrayList<>(snapshot.skipped());
    if (cluster.hasAmqp()) {
      checkAmqp(session, problems, notChecked);
    }
    KafkaClusterSummary kafka =
        snapshot.kafka() == null
            ? null
            : KafkaClusterSummary.of(
                snapshot.kafka(),
                snapshot.mayDescribeCluster() ? history.latestThroughput() : null,
                snapshot.mayDescribeCluster() ? history.latestConsumption() : null);
    return ClusterOverview.of(
        snapshot,
        problems,
        notChecked,
        kafka,
        alerts == null
            ? null
            : AlertSummary.of(alerts, cluster.config().alerts(), snapshot, problems),
        session.hasKafka() && history.reasonUnavailable() == null);
  }

  private void checkAmqp(
      UserSession session, List<ClusterProblem> problems, List<SkippedHealthCheck> notChecked) {
    try {
      AmqpHealth amqp = AmqpHealth.inspect(session.amqp(cluster));
      problems.addAll(amqp.problems());
      problems.sort(Comparator.comparing(ClusterProblem::severity));
      notChecked.addAll(amqp.notChecked());
    } catch (AmqpLoginException e) {
      notChecked.add(AmqpHealth.NOT_LOGGED_IN);
    }
  }
}
