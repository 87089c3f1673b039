package io.castellan.server.console.health;

import io.castellan.server.ops.OpenApiDescription;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Something that is wrong with the cluster, and what an operator can do about it. */
public record ClusterProblem(
    ClusterProblemKind kind,
    @OpenApiDescription("The node, directory, topic or group; empty for the whole cluster")
        String subject,
    Severity severity,
    @OpenApiDescription("One sentence, without a full stop") String summary,
    String impact,
    String remedy,
    @OpenApiDescription("A shell command that belongs to the remedy") @Nullable String command,
    @OpenApiDescription("The first few of the affected resources") List<Link> affected,
    @OpenApiDescription("The number of affected resources that are not listed") int moreAffected) {

  /** The severity of a cluster problem. The constants are ordered from most to least severe. */
  public enum Severity {
    /** Client requests are failing, or are about to fail. */
    CRITICAL,
    /** Client requests still succeed, but with reduced redundancy or with a delay. */
    WARNING
  }

  /** An affected resource and the path of its page in the console. */
  public record Link(String name, String path) {}

  /**
   * Returns an id for this cluster problem. The id stays the same across health checks for as long
   * as the problem lasts.
   */
  public String id() {
    return subject.isEmpty() ? kind.configName() : kind.configName() + ":" + subject;
  }
}
