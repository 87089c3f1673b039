package io.castellan.server.console.alerts;

import io.castellan.server.ops.health.ClusterProblem;

/**
 * A cluster problem that matches the alert rules.
 *
 * @param problem the latest state of the problem, fetched with the console's own credentials
 * @param sinceMs when the problem was first seen
 * @param firing whether the problem has lasted long enough to be reported; until then the alert is
 *     pending
 * @param notified whether this console has sent the firing notification, and so must also send the
 *     resolved one
 */
public record Alert(ClusterProblem problem, long sinceMs, boolean firing, boolean notified) {}
