package io.castellan.server.console.overview;

import io.castellan.server.config.ConsoleAlertConfig;
import io.castellan.server.console.alerts.Alert;
import io.castellan.server.console.alerts.AlertMonitor;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.health.ClusterHealthSnapshot;
import io.castellan.server.ops.health.ClusterProblem;
import io.castellan.server.ops.health.ClusterProblemKind;
import io.castellan.server.ops.health.SampledGroupLag;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The current alerts and the alert rules, as far as one user may see them. */
public record AlertSummary(
    @OpenApiDescription("The oldest first") List<CurrentAlert> current,
    @OpenApiDescription("Needs Describe on the cluster") @Nullable Rules rules) {

  /**
   * An alert as shown to a user. It omits topic names, because the problem was detected with the
   * console's credentials and the user may not be allowed to see those topics.
   */
  public record CurrentAlert(
      String id,
      ClusterProblemKind kind,
      String subject,
      @OpenApiDescription("False while the problem has not lasted for the hold time")
          boolean firing,
      @OpenApiDescription("When the problem was first seen, in milliseconds since the epoch")
          long sinceMs) {}

  /** The configured alert rules and the status of their delivery. The webhook's URL is omitted. */
  public record Rules(
      List<ClusterProblemKind> kinds,
      List<ConsoleAlertConfig.LagThreshold> lagThresholds,
      long holdMs,
      @OpenApiDescription("The broker whose console sends the alerts; null if this console does")
          @Nullable Integer senderId,
      @OpenApiDescription("Why the latest notification was dropped")
          @Nullable String deliveryFailure) {}

  /**
   * Returns the alerts and alert rules that a user is allowed to see.
   *
   * @param snapshot the cluster as that user sees it
   * @param problems the problems in that snapshot
   */
  static AlertSummary of(
      AlertMonitor monitor,
      ConsoleAlertConfig config,
      ClusterHealthSnapshot snapshot,
      List<ClusterProblem> problems) {
    Set<String> visibleProblems =
        problems.stream().map(ClusterProblem::id).collect(Collectors.toSet());
    List<SampledGroupLag> lags = snapshot.kafka() == null ? null : snapshot.kafka().lags();
    Set<String> visibleGroups =
        lags == null
            ? Set.of()
            : lags.stream().map(SampledGroupLag::group).collect(Collectors.toSet());
    List<CurrentAlert> current = new ArrayList<>();
    for (Alert alert : monitor.alerts()) {
      ClusterProblem problem = alert.problem();
      boolean maySeeSubject =
          snapshot.mayDescribeCluster()
              && (!problem.kind().isPerGroup() || visibleGroups.contains(problem.subject()));
      if (maySeeSubject || visibleProblems.contains(problem.id())) {
        current.add(
            new CurrentAlert(
                problem.id(), problem.kind(), problem.subject(), alert.firing(), alert.sinceMs()));
      }
    }
    if (!snapshot.mayDescribeCluster()) {
      return new AlertSummary(current, null);
    }
    return new AlertSummary(
        current,
        new Rules(
            Arrays.stream(ClusterProblemKind.values())
                .filter(k -> k.canAlert() && config.fires(k.configName()))
                .toList(),
            config.lagThresholds(),
            config.holdMs(),
            monitor.otherSender(),
            monitor.lastDeliveryFailure()));
  }
}
