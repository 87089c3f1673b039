/**
 * Consumer groups with server-side assignment (KIP-848).
 *
 * <p>A heartbeat carries a member's subscription and owned partitions, and the response carries its
 * assignment. The group epoch is bumped on each change of members, subscriptions or topic metadata,
 * and the target assignment is recomputed for it. Each member converges to the target
 * independently, through {@link
 * io.castellan.server.kafka.group.consumer.ConsumerAssignmentReconciler}.
 *
 * <p>A member that rejoins with epoch 0 deliberately keeps its partitions. They are not given to
 * another member until it acknowledges their revocation or its session expires.
 *
 * <p>Records are interpreted as in Apache Kafka, except for the topic metadata hash, which each
 * implementation computes differently. A group that moves between an Apache Kafka and a Castellan
 * coordinator gets one more assignor run, which moves no partitions.
 */
@NullMarked
package io.castellan.server.kafka.group.consumer;

import org.jspecify.annotations.NullMarked;
