package io.castellan.server.console.health;

import io.castellan.server.console.client.AmqpName;
import io.castellan.server.console.groups.GroupUrlParameters;
import io.castellan.server.ops.OpenApiDescription;
import io.castellan.server.ops.UrlBuilder;
import io.castellan.server.ops.groups.GroupType;
import io.castellan.server.ops.health.AffectedResource;
import io.castellan.server.ops.health.ClusterProblem;
import io.castellan.server.ops.health.ClusterProblemKind;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A {@link ClusterProblem} with links to the console's pages. */
public record LinkedProblem(
    ClusterProblemKind kind,
    @OpenApiDescription("The node, directory, topic or group; empty for the whole cluster")
        String subject,
    ClusterProblem.Severity severity,
    @OpenApiDescription("One sentence, without a full stop") String summary,
    String impact,
    String remedy,
    @OpenApiDescription("A shell command that belongs to the remedy") @Nullable String command,
    @OpenApiDescription("The first few of the affected resources") List<Link> affected,
    @OpenApiDescription("The number of affected resources that are not listed") int moreAffected) {

  /** An affected resource and the path of its page in the console. */
  public record Link(String name, String path) {}

  public static LinkedProblem of(ClusterProblem problem) {
    List<Link> links = new ArrayList<>();
    problem.affected().forEach(resource -> links.add(new Link(resource.label(), path(resource))));
    switch (problem.kind()) {
      case NO_CONTROLLER -> links.add(new Link("Brokers", "/brokers"));
      case LOG_DIR_FILLING, TIERED_STORAGE_FAILING ->
          links.add(new Link("Largest topics", "/topics?sort=size"));
      case UNREPLICATED_INTERNAL_TOPIC ->
          links.add(
              new Link(
                  "Download the plan",
                  UrlBuilder.path("topics", problem.subject(), "replication-plan")));
      default -> {}
    }
    return new LinkedProblem(
        problem.kind(),
        problem.subject(),
        problem.severity(),
        problem.summary(),
        problem.impact(),
        problem.remedy(),
        problem.command(),
        links,
        problem.moreAffected());
  }

  private static String path(AffectedResource resource) {
    String name = resource.name();
    return switch (resource.kind()) {
      case ENSEMBLE -> "/zookeeper/ensemble";
      case QUORUM -> "/brokers/quorum";
      case BROKER -> UrlBuilder.path("brokers", name);
      case TOPIC -> UrlBuilder.path("topics", name);
      case PARTITION -> UrlBuilder.path("topics", resource.parent());
      case GROUP -> GroupUrlParameters.of(name, GroupType.CLASSIC).url();
      case QUEUE -> new AmqpName(resource.parent(), name).queueUrl();
      case SHOVEL -> UrlBuilder.withParameter("/amqp/shovels", "search", name);
    };
  }
}
