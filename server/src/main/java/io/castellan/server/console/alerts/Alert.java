package io.castellan.server.console.alerts;

import io.castellan.server.console.health.Problem;

/**
 * A problem that matches the alert rules.
 *
 * @param problem the problem as it was last seen, with the console's own credentials
 * @param sinceMs when it was first seen
 * @param firing whether it has lasted for the hold time; until then it is pending
 * @param notified whether this console has announced it, and therefore also announces its end
 */
public record Alert(Problem problem, long sinceMs, boolean firing, boolean notified) {}
