package io.castellan.server.console.alerts;

import io.castellan.server.console.health.LinkedProblem;
import io.castellan.server.ops.health.ClusterProblem;
import io.castellan.server.text.NumberAndTimeFormatter;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * An alert that fires or resolves, as the JSON body of a request to the webhook.
 *
 * @param text the whole message, for Slack and the services that accept its format
 * @param status {@code firing} or {@code resolved}
 * @param id the same for both notifications of an alert, and on every node
 * @param cluster the name that the operator gave the cluster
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
    @Nullable String cluster,
    String summary,
    String impact,
    String remedy,
    @Nullable String command,
    List<String> affected,
    String startsAt,
    @Nullable String endsAt) {

  static AlertNotification of(
      AlertTracker.Transition transition,
      @Nullable String clusterId,
      @Nullable String cluster,
      long nowMs) {
    ClusterProblem problem = transition.alert().problem();
    long sinceMs = transition.alert().sinceMs();
    List<String> affected =
        LinkedProblem.of(problem).affected().stream().map(LinkedProblem.Link::name).toList();
    String name = cluster != null ? cluster : clusterId;
    String title = problem.summary() + (name == null ? "" : " (cluster " + name + ")");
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
        cluster,
        problem.summary(),
        problem.impact(),
        problem.remedy(),
        problem.command(),
        affected,
        Instant.ofEpochMilli(sinceMs).toString(),
        transition.resolved() ? Instant.ofEpochMilli(nowMs).toString() : null);
  }

  /** Returns the text without Slack's escapes. Its first line is the title. */
  String plainText() {
    return text.replace("&lt;", "<").replace("&gt;", ">").replace("&amp;", "&");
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
