package io.castellan.server.console.alerts;

import io.castellan.server.console.health.Problem;
import io.castellan.server.console.health.ProblemKind;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Follows each problem from pending through firing to resolved. It does no I/O and reads no clock.
 * Not thread-safe.
 *
 * <p>Every console of a cluster tracks all alerts, but only one is the sender. A console that takes
 * over announces the alerts that are firing, because it cannot know whether its predecessor did. It
 * announces their end even if it is no longer the sender by then, because a predecessor that has
 * restarted does not know them. A failover can thus repeat a notification, which has the same id.
 */
final class AlertTracker {
  /** A limit per kind, so that a thousand lagging groups cannot crowd out a broker's failure. */
  static final int MAX_ALERTS_PER_KIND = 50;

  private final long holdMs;
  private final Map<String, Alert> alerts = new LinkedHashMap<>();

  /** A change that must be sent to the webhook. */
  record Transition(Alert alert, boolean resolved) {}

  AlertTracker(long holdMs) {
    this.holdMs = holdMs;
  }

  /**
   * Applies the result of one evaluation, and returns what must be sent.
   *
   * @param problems the current problems that match the rules, the most important first
   * @param wasChecked whether the absence of a kind's problems shows that they have ended
   * @param isSender whether this console is the one that announces new alerts
   */
  List<Transition> update(
      List<Problem> problems, Predicate<ProblemKind> wasChecked, boolean isSender, long nowMs) {
    Map<String, Problem> current = new HashMap<>();
    problems.forEach(problem -> current.put(problem.id(), problem));

    List<Transition> transitions = new ArrayList<>();
    Map<ProblemKind, Integer> counts = new EnumMap<>(ProblemKind.class);
    for (Alert alert : List.copyOf(alerts.values())) {
      Problem problem = alert.problem();
      if (current.containsKey(problem.id()) || !wasChecked.test(problem.kind())) {
        counts.merge(problem.kind(), 1, Integer::sum);
      } else {
        alerts.remove(problem.id());
        if (alert.notified()) {
          transitions.add(new Transition(alert, true));
        }
      }
    }
    for (Problem problem : problems) {
      Alert previous = alerts.get(problem.id());
      if (previous == null) {
        if (counts.merge(problem.kind(), 1, Integer::sum) > MAX_ALERTS_PER_KIND) {
          continue;
        }
        previous = new Alert(problem, nowMs, false, false);
      }
      boolean firing = previous.firing() || nowMs - previous.sinceMs() >= holdMs;
      boolean notified = previous.notified() || (firing && isSender);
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
