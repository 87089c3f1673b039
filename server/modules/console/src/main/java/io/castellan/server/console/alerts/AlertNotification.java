package io.castellan.server.console.alerts;

import io.castellan.server.console.common.NumberAndTimeFormatter;
import io.castellan.server.console.health.ClusterProblem;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The JSON body of a request to the webhook.
 *
 * @param text the whole message, for Slack and the services that accept its format
 * @param status {@code firing} or {@code resolved}
 * @param id the same for both notifications of an alert, and on every node
 * @param startsAt when the problem was first seen, in ISO 8601
 * @param endsAt null while the alert is firing
 */
record AlertNotification(
    String text,
    String status,
    String id,
    String kind,
    String severity,
    @Nullable String clusterId,
    String summary,
    String impact,
    String remedy,
    @Nullable String command,
    List<String> affected,
    String startsAt,
    @Nullable String endsAt) {

  static AlertNotification of(
      AlertTracker.Transition transition, @Nullable String clusterId, long nowMs) {
    ClusterProblem problem = transition.alert().problem();
    long sinceMs = transition.alert().sinceMs();
    List<String> affected = problem.affected().stream().map(ClusterProblem.Link::name).toList();
    String title = problem.summary() + (clusterId == null ? "" : " (cluster " + clusterId + ")");
    String text =
        transition.resolved()
            ? "[RESOLVED after " + NumberAndTimeFormatter.duration(nowMs - sinceMs) + "] " + title
            : "[" + problem.severity() + "] " + title + "\n" + details(problem, affected);
    return new AlertNotification(
        escape(text),
        transition.resolved() ? "resolved" : "firing",
        problem.id(),
        problem.kind().configName(),
        problem.severity().name().toLowerCase(Locale.ROOT),
        clusterId,
        problem.summary(),
        problem.impact(),
        problem.remedy(),
        problem.command(),
        affected,
        Instant.ofEpochMilli(sinceMs).toString(),
        transition.resolved() ? Instant.ofEpochMilli(nowMs).toString() : null);
  }

  private static String details(ClusterProblem problem, List<String> affected) {
    StringBuilder details = new StringBuilder(problem.impact());
    // If the alert is about a single resource, its summary already names that resource. Otherwise
    // list the affected resources.
    if (problem.subject().isEmpty() && !affected.isEmpty()) {
      details.append("\nAffected: ").append(NumberAndTimeFormatter.list(affected));
      if (problem.moreAffected() > 0) {
        details.append(" and ").append(problem.moreAffected()).append(" more");
      }
    }
    details.append("\n").append(problem.remedy());
    if (problem.command() != null) {
      details.append(" ").append(problem.command());
    }
    return details.toString();
  }

  /**
   * Escapes angle brackets, which Slack reads as links and mentions. The text may contain a group
   * id, which any client can choose freely.
   */
  private static String escape(String text) {
    return text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;");
  }
}
