package io.castellan.server.zk.admin;

import io.castellan.server.metrics.MetricsSnapshot;
import org.jspecify.annotations.Nullable;

/**
 * The server state that {@code mntr} reports at one point in time.
 *
 * @param mode the {@code server_state} value, such as "leader"
 * @param peerState the {@code peer_state} value, or null for a standalone server
 * @param reading the metric values
 */
record MntrMetricsSnapshot(String mode, @Nullable String peerState, MetricsSnapshot reading) {}
