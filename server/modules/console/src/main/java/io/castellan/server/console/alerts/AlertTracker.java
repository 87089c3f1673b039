package io.castellan.server.console.alerts;

import io.castellan.server.ops.health.ClusterProblem;
import io.castellan.server.ops.health.ClusterProblemKind;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Tracks each alert through the states pending, firing and resolved. It does no I/O and reads no
 * clock. Not thread-safe.
 *
 * <p>Every console of a cluster tracks all alerts, but only one, the sender, posts them to the
 * webhook. A new sender posts all firing alerts, because it cannot know which ones the previous
 * sender posted.
 *
 * <p>A console that posted an alert also posts its resolution, even if it is no longer the sender.
 * The current sender may have restarted and forgotten that alert. A failover can thus cause
 * duplicate notifications, which have the same id.
 */
final class AlertTracker {
  /**
   * Alerts are limited per kind of problem, so that many consumer lag alerts cannot displace a
   * broker failure alert.
   */
  static final int MAX_ALERTS_PER_KIND = 50;

  /**
   * The most important problems of a kind may exceed the limit, up to twice. Otherwise the lasting
   * alerts of abandoned groups would keep out that of a live one.
   */
  private static final int PRIORITY_PROBLEMS = 10;

  private final long holdMs;
  private final Map<String, Alert> alerts = new LinkedHashMap<>();

  /** An alert that has started firing or has resolved, and must be reported to the webhook. */
  record Transition(Alert alert, boolean resolved) {}

  AlertTracker(long holdMs) {
    this.holdMs = holdMs;
  }

  /**
   * Updates the alerts from the current problems, and returns the changes to send to the webhook.
   *
   * @param problems the current problems that match the alert rules, the most important first
   * @param wasChecked whether the check for a kind of problem has run; if not, alerts of that kind
   *     do not resolve
   * @param isSender whether this console is the one that sends the alert for a problem
   */
  List<Transition> update(
      List<ClusterProblem> problems,
      Predicate<ClusterProblemKind> wasChecked,
      Predicate<ClusterProblem> isSender,
      long nowMs) {
    Map<String, ClusterProblem> current = new HashMap<>();
    problems.forEach(problem -> current.put(problem.id(), problem));

    List<Transition> transitions = new ArrayList<>();
    Map<ClusterProblemKind, Integer> counts = new EnumMap<>(ClusterProblemKind.class);
    for (Alert alert : List.copyOf(alerts.values())) {
      ClusterProblem problem = alert.problem();
      if (current.containsKey(problem.id()) || !wasChecked.test(problem.kind())) {
        counts.merge(problem.kind(), 1, Integer::sum);
      } else {
        alerts.remove(problem.id());
        if (alert.notified()) {
          transitions.add(new Transition(alert, true));
        }
      }
    }
    Map<ClusterProblemKind, Integer> ranks = new EnumMap<>(ClusterProblemKind.class);
    for (ClusterProblem problem : problems) {
      boolean hasPriority = ranks.merge(problem.kind(), 1, Integer::sum) <= PRIORITY_PROBLEMS;
      Alert previous = alerts.get(problem.id());
      if (previous == null) {
        if (counts.merge(problem.kind(), 1, Integer::sum)
            > (hasPriority ? 2 : 1) * MAX_ALERTS_PER_KIND) {
          continue;
        }
        previous = new Alert(problem, nowMs, false, false);
      }
      boolean firing = previous.firing() || nowMs - previous.sinceMs() >= holdMs;
      boolean notified = previous.notified() || (firing && isSender.test(problem));
      Alert alert = new Alert(problem, previous.sinceMs(), firing, notified);
      alerts.put(problem.id(), alert);
      if (notified && !previous.notified()) {
        transitions.add(new Transition(alert, false));
      }
    }
    return transitions;
  }

  /** Returns the pending and firing alerts, the oldest first. */
  List<Alert> alerts() {
    return List.copyOf(alerts.values());
  }
}
