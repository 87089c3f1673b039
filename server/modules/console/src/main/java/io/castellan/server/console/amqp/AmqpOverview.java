package io.castellan.server.console.amqp;

import io.castellan.server.console.health.AmqpHealth;
import io.castellan.server.console.health.ClusterProblem;
import io.castellan.server.console.health.SkippedHealthCheck;
import io.castellan.server.console.overview.ClusterOverview;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.client.ApiValue;
import io.castellan.server.ops.client.ManagementClient;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The health and the totals of an AMQP cluster, as far as one user may see them. */
public record AmqpOverview(
    ClusterOverview.Status status,
    String headline,
    @OpenApiDescription("The most severe first") List<ClusterProblem> problems,
    List<SkippedHealthCheck> notChecked,
    @OpenApiDescription("Null if the server does not respond") @Nullable Totals totals,
    @OpenApiDescription("Needs the tag monitoring") List<AmqpHealth.Node> nodes) {

  /** The figures of all vhosts that the user may see. Rates are messages per second. */
  public record Totals(
      String clusterName,
      @Nullable Long connections,
      @Nullable Long channels,
      @Nullable Long queues,
      @Nullable Long consumers,
      @Nullable Long ready,
      @Nullable Long unacknowledged,
      double publishRate,
      double deliverRate) {

    private static Totals of(ApiValue overview) {
      ApiValue objects = overview.get("object_totals");
      ApiValue messages = overview.get("queue_totals");
      return new Totals(
          overview.text("cluster_name"),
          objects.number("connections"),
          objects.number("channels"),
          objects.number("queues"),
          objects.number("consumers"),
          messages.number("messages_ready"),
          messages.number("messages_unacknowledged"),
          overview.rate("publish"),
          overview.rate("deliver_get"));
    }
  }

  static AmqpOverview fetch(ManagementClient api) {
    AmqpHealth health = AmqpHealth.inspect(api);
    var status = ClusterOverview.Status.of(health.problems(), health.notChecked().isEmpty());
    String headline =
        switch (status) {
          case HEALTHY ->
              "AMQP is healthy: "
                  + ClusterOverview.all(health.nodes().size(), "node")
                  + " running without alarms.";
          case WARNING, CRITICAL -> ClusterOverview.problemHeadline(health.problems());
          case UNKNOWN -> "There are no problems in what you may see.";
        };
    Totals totals = health.isReachable() ? Totals.of(api.get("/overview")) : null;
    return new AmqpOverview(
        status, headline, health.problems(), health.notChecked(), totals, health.nodes());
  }
}
