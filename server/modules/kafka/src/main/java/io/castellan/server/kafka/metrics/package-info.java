/**
 * The broker metrics that no single component owns: the broker's state, the controller's view of
 * the cluster, consumer lag and the metrics that clients push.
 *
 * <p>All other metrics are declared beside what they measure, in methods named {@code
 * declareMetrics} or in classes whose names end in {@code Metrics}. Each has the MBean name and the
 * meaning that it has in Apache Kafka, so that existing dashboards and alerts work.
 */
@NullMarked
package io.castellan.server.kafka.metrics;

import org.jspecify.annotations.NullMarked;
