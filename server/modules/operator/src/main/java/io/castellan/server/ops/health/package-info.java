/**
 * Finds a cluster's current problems, for the console, its alerts and {@code castellan health}.
 * {@link io.castellan.server.ops.health.ClusterHealthInspector} collects a snapshot of the cluster,
 * and {@link io.castellan.server.ops.health.ClusterProblemDetector} is a pure function of that
 * snapshot.
 */
@NullMarked
package io.castellan.server.ops.health;

import org.jspecify.annotations.NullMarked;
