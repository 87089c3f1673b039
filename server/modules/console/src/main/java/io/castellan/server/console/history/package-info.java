/**
 * The console's history: throughput, sizes, partition health and lag over time.
 *
 * <p>{@link io.castellan.server.console.history.ClusterMetricHistory} samples the cluster as a
 * Kafka client. Recent samples are kept in memory and in a journal file, and older ones,
 * downsampled, in a MapDB file. Both files are derived state: any failure loses history and nothing
 * else. Samples are taken with the console's own credentials, so each request checks the viewer's
 * permissions.
 */
@NullMarked
package io.castellan.server.console.history;

import org.jspecify.annotations.NullMarked;
