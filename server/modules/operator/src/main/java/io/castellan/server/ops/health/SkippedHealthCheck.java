package io.castellan.server.ops.health;

import io.castellan.server.ops.OpenApiDescription;
import java.util.List;

/** A check that did not run, or ran only in part, so that problems may have gone undetected. */
public record SkippedHealthCheck(
    @OpenApiDescription("What was not checked") String what,
    String reason,
    @OpenApiDescription(
            "The kinds of problems whose absence proves nothing until this check runs again")
        List<ClusterProblemKind> kinds) {

  public SkippedHealthCheck(String what, String reason, ClusterProblemKind... kinds) {
    this(what, reason, List.of(kinds));
  }
}
