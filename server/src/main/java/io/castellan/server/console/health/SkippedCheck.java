package io.castellan.server.console.health;

import io.castellan.server.console.web.Description;
import java.util.List;

/** A check that did not run, or ran only in part, so that problems may have gone undetected. */
public record SkippedCheck(
    @Description("What was not checked") String what,
    String reason,
    @Description("The kinds of problems whose absence proves nothing until this check runs again")
        List<ProblemKind> kinds) {

  SkippedCheck(String what, String reason, ProblemKind... kinds) {
    this(what, reason, List.of(kinds));
  }
}
