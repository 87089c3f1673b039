package io.castellan.server.console.amqp;

import io.castellan.server.console.health.LinkedProblem;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.client.ApiValue;
import io.castellan.server.ops.client.ManagementClient;
import io.castellan.server.ops.health.AmqpHealth;
import io.castellan.server.ops.health.Headlines;
import io.castellan.server.ops.health.HealthStatus;
import io.castellan.server.ops.health.SkippedHealthCheck;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The health and the totals of an AMQP cluster, as far as one user may see them. */
public record AmqpOverview(
    HealthStatus status,
    String headline,
    @OpenApiDescription("The most severe first") List<LinkedProblem> problems,
    List<SkippedHealthCheck> notChecked,
    @OpenApiDescription("Null if the server does not respond") @Nullable Totals totals,
    @OpenApiDescription("Needs the tag monitoring") List<AmqpHealth.Node> nodes,
    @OpenApiDescription("Needs the tag monitoring") List<NodePort> listeners) {

  /** A port that a node listens on. */
  public record NodePort(String node, String protocol, String address, int port) {
    private static NodePort of(ApiValue listener) {
      return new NodePort(
          listener.text("node"),
          listener.text("protocol"),
          listener.text("ip_address"),
          listener.get("port").json().asInt());
    }
  }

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
    var status = HealthStatus.of(health.problems(), health.notChecked().isEmpty());
    String headline =
        switch (status) {
          case HEALTHY -> Headlines.healthy(health);
          case WARNING, CRITICAL -> Headlines.of(health.problems());
          case UNKNOWN -> "There are no problems in what you may see.";
        };
    ApiValue overview = health.isReachable() ? api.get("/overview") : null;
    return new AmqpOverview(
        status,
        headline,
        health.problems().stream().map(LinkedProblem::of).toList(),
        health.notChecked(),
        overview == null ? null : Totals.of(overview),
        health.nodes(),
        overview == null ? List.of() : overview.get("listeners").map(NodePort::of));
  }
}
