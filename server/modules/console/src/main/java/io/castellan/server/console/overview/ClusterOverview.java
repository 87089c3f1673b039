package io.castellan.server.console.overview;

import static io.castellan.server.text.NumberAndTimeFormatter.count;

import io.castellan.server.console.health.ClusterHealthSnapshot;
import io.castellan.server.console.health.ClusterProblem;
import io.castellan.server.console.health.ClusterProblemKind;
import io.castellan.server.console.health.EnsembleHealth;
import io.castellan.server.console.health.SkippedHealthCheck;
import io.castellan.server.ops.OpenApiDescription;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The cluster's health and its current problems, as far as one user may see them. */
public record ClusterOverview(
    Status status,
    @OpenApiDescription("The cluster's health in one sentence") String headline,
    @OpenApiDescription("The most severe first; at most 5 of each kind")
        List<ClusterProblem> problems,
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

  /** The overall health of the cluster, which is the severity of its worst problem. */
  public enum Status {
    HEALTHY,
    WARNING,
    CRITICAL,
    /**
     * No problem was found, but the user may lack the permissions to see the whole cluster, so its
     * health is unknown.
     */
    UNKNOWN;

    /** Returns the status for a list of problems that has the most severe one first. */
    public static Status of(List<ClusterProblem> problems, boolean seesEverything) {
      if (problems.isEmpty()) {
        return seesEverything ? HEALTHY : UNKNOWN;
      }
      return problems.get(0).severity() == ClusterProblem.Severity.CRITICAL ? CRITICAL : WARNING;
    }
  }

  static ClusterOverview of(
      ClusterHealthSnapshot snapshot,
      List<ClusterProblem> problems,
      List<SkippedHealthCheck> notChecked,
      @Nullable KafkaClusterSummary kafka,
      @Nullable AlertSummary alerts,
      boolean hasHistory) {
    Status status = status(snapshot, problems);
    return new ClusterOverview(
        status,
        switch (status) {
          case HEALTHY -> healthyHeadline(kafka, snapshot.ensemble());
          case WARNING, CRITICAL -> problemHeadline(problems);
          case UNKNOWN ->
              kafka == null
                  ? "The state of ZooKeeper is not known."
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

  private static Status status(ClusterHealthSnapshot snapshot, List<ClusterProblem> problems) {
    boolean seesAnything = snapshot.kafka() != null || snapshot.ensemble() != null;
    return Status.of(problems, seesAnything && snapshot.mayDescribeCluster());
  }

  /** Returns one sentence about a list of problems that is not empty. */
  public static String problemHeadline(List<ClusterProblem> problems) {
    int others = problems.size() - 1;
    return problems.get(0).summary()
        + switch (others) {
          case 0 -> ".";
          case 1 -> ", and there is 1 more problem.";
          default -> ", and there are " + count(others, "more problem") + ".";
        };
  }

  private static String healthyHeadline(
      @Nullable KafkaClusterSummary kafka, @Nullable EnsembleHealth ensemble) {
    if (kafka == null) {
      int servers = ensemble == null ? 0 : ensemble.members().size();
      return "ZooKeeper is healthy: " + all(servers, "server") + " serving clients.";
    }
    return "The cluster is healthy: "
        + all(kafka.brokers().size(), "broker")
        + " up and "
        + (kafka.partitions() == 0
            ? "ready for the first topic."
            : all(kafka.partitions(), "partition") + " in sync.");
  }

  /**
   * Returns the start of a status sentence, such as {@code both brokers are} or {@code all 3
   * brokers are}.
   */
  public static String all(int number, String noun) {
    return switch (number) {
      case 1 -> "the " + noun + " is";
      case 2 -> "both " + noun + "s are";
      default -> "all " + count(number, noun) + " are";
    };
  }

  private static List<ClusterProblem> firstOfEachKind(List<ClusterProblem> problems) {
    Map<ClusterProblemKind, Integer> counts = new EnumMap<>(ClusterProblemKind.class);
    List<ClusterProblem> first = new ArrayList<>();
    for (ClusterProblem problem : problems) {
      if (counts.merge(problem.kind(), 1, Integer::sum) <= MAX_PROBLEMS_PER_KIND) {
        first.add(problem);
      }
    }
    return first;
  }
}
