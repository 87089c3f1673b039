/**
 * Finds a cluster's current problems, for the console's start page and for alerts. {@link
 * io.castellan.server.console.health.ClusterHealthInspector} collects a snapshot of the cluster,
 * and {@link io.castellan.server.console.health.ClusterProblemDetector} is a pure function of that
 * snapshot.
 */
@NullMarked
package io.castellan.server.console.health;

import org.jspecify.annotations.NullMarked;
