package io.castellan.server.console.overview;

import io.castellan.server.console.health.LinkedProblem;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.health.ClusterHealthSnapshot;
import io.castellan.server.ops.health.ClusterProblem;
import io.castellan.server.ops.health.ClusterProblemKind;
import io.castellan.server.ops.health.EnsembleHealth;
import io.castellan.server.ops.health.Headlines;
import io.castellan.server.ops.health.HealthStatus;
import io.castellan.server.ops.health.SkippedHealthCheck;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The cluster's health and its current problems, as far as one user may see them. */
public record ClusterOverview(
    HealthStatus status,
    @OpenApiDescription("The cluster's health in one sentence") String headline,
    @OpenApiDescription("The most severe first; at most 5 of each kind")
        List<LinkedProblem> problems,
    @OpenApiDescription("The number of problems, including those that are not listed")
        int problemCount,
    List<SkippedHealthCheck> notChecked,
    @OpenApiDescription("Null if the console shows only ZooKeeper, or if Kafka is unreachable")
        @Nullable KafkaClusterSummary kafka,
    @OpenApiDescription("Needs Describe on the cluster") @Nullable EnsembleHealth ensemble,
    @OpenApiDescription("Null if alerts are off") @Nullable AlertSummary alerts,
    @OpenApiDescription("Whether the console collects the history that its charts show")
        boolean hasHistory,
    boolean mayDescribeCluster) {

  private static final int MAX_PROBLEMS_PER_KIND = 5;

  static ClusterOverview of(
      ClusterHealthSnapshot snapshot,
      List<ClusterProblem> problems,
      List<SkippedHealthCheck> notChecked,
      @Nullable KafkaClusterSummary kafka,
      @Nullable AlertSummary alerts,
      boolean hasHistory) {
    HealthStatus status = status(snapshot, problems);
    return new ClusterOverview(
        status,
        switch (status) {
          case HEALTHY -> Headlines.healthy(snapshot);
          case WARNING, CRITICAL -> Headlines.of(problems);
          case UNKNOWN ->
              kafka == null
                  ? "The state of ZooKeeper is not known."
                  : snapshot.mayDescribeCluster()
                      ? "No problem was found, but not everything could be checked."
                      : "There are no problems in what you may see.";
        },
        firstOfEachKind(problems),
        problems.size(),
        notChecked,
        kafka,
        snapshot.ensemble(),
        alerts,
        hasHistory,
        snapshot.mayDescribeCluster());
  }

  private static HealthStatus status(
      ClusterHealthSnapshot snapshot, List<ClusterProblem> problems) {
    boolean seesAnything = snapshot.kafka() != null || snapshot.ensemble() != null;
    boolean isCurrent =
        snapshot.isChecked(ClusterProblemKind.STALE_METADATA)
            && snapshot.isChecked(ClusterProblemKind.LINK_DOWN);
    return HealthStatus.of(problems, seesAnything && isCurrent && snapshot.mayDescribeCluster());
  }

  private static List<LinkedProblem> firstOfEachKind(List<ClusterProblem> problems) {
    Map<ClusterProblemKind, Integer> counts = new EnumMap<>(ClusterProblemKind.class);
    List<LinkedProblem> first = new ArrayList<>();
    for (ClusterProblem problem : problems) {
      if (counts.merge(problem.kind(), 1, Integer::sum) <= MAX_PROBLEMS_PER_KIND) {
        first.add(LinkedProblem.of(problem));
      }
    }
    return first;
  }
}
