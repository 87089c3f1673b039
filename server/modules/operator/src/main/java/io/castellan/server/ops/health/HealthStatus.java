package io.castellan.server.ops.health;

import java.util.List;

/** The overall health of a cluster, which is the severity of its worst problem. */
public enum HealthStatus {
  HEALTHY,
  WARNING,
  CRITICAL,
  /** No problem was found, but not the whole cluster could be seen. */
  UNKNOWN;

  /** Returns the status for a list of problems that has the most severe one first. */
  public static HealthStatus of(List<ClusterProblem> problems, boolean seesEverything) {
    if (problems.isEmpty()) {
      return seesEverything ? HEALTHY : UNKNOWN;
    }
    return problems.get(0).severity() == ClusterProblem.Severity.CRITICAL ? CRITICAL : WARNING;
  }
}
