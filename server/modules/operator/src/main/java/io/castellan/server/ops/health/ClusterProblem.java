package io.castellan.server.ops.health;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Something that is wrong with the cluster, and what an operator can do about it.
 *
 * @param subject the node, directory, topic or group; empty for the whole cluster
 * @param summary one sentence, without a full stop
 * @param command a shell command that belongs to the remedy
 * @param affected the first few of the affected resources
 * @param moreAffected the number of those that are not listed
 */
public record ClusterProblem(
    ClusterProblemKind kind,
    String subject,
    Severity severity,
    String summary,
    String impact,
    String remedy,
    @Nullable String command,
    List<AffectedResource> affected,
    int moreAffected) {

  /** The severity of a cluster problem. The constants are ordered from most to least severe. */
  public enum Severity {
    /** Client requests are failing, or are about to fail. */
    CRITICAL,
    /** Client requests still succeed, but with reduced redundancy or with a delay. */
    WARNING
  }

  /**
   * Returns an id for this cluster problem. The id stays the same across health checks for as long
   * as the problem lasts.
   */
  public String id() {
    return subject.isEmpty() ? kind.configName() : kind.configName() + ":" + subject;
  }
}
