/**
 * Streams groups (KIP-1071): the coordinator knows the topology of a Kafka Streams application, has
 * its internal topics created, and assigns its tasks.
 *
 * <p>Heartbeat processing: {@link io.castellan.server.kafka.group.streams.StreamsGroup} creates a
 * {@code StreamsHeartbeatOperation}, which validates and stores the member; {@code TopologyCache}
 * checks the topology against the cluster's topics; {@code StickyTaskAssignor} computes the target
 * assignment; {@code StreamsAssignmentReconciler} moves the member one step towards it; {@code
 * StreamsResponseBuilder} builds the response.
 *
 * <p>Warm-up tasks are stored, loaded and reconciled, but deliberately never assigned. Apache Kafka
 * 4.4 does the same, because its clients do not run them yet.
 *
 * <p>Differences from Apache Kafka: a member with an endpoint is served even while source topics
 * are missing, whereas 4.4 returns an unknown server error until they exist. A member that missed a
 * response is sent its tasks again. The assignment algorithm is Castellan's own, with the same
 * goals: balance and stickiness.
 */
@NullMarked
package io.castellan.server.kafka.group.streams;

import org.jspecify.annotations.NullMarked;
