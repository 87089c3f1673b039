/**
 * The brokers' view of the cluster metadata, and the controller's decision logic. This package is
 * pure: events go in, effects come out, and nothing reads a clock, file or socket.
 *
 * <p>A broker serves metadata from an immutable {@link
 * io.castellan.server.kafka.cluster.ClusterImage}, which is advanced by a {@link
 * io.castellan.server.kafka.cluster.ClusterDelta}. {@link
 * io.castellan.server.kafka.cluster.ControllerStateMachine} holds the controller's own state and
 * returns a {@link io.castellan.server.kafka.cluster.ControllerOutput} for each event: ZooKeeper
 * writes, requests to brokers, and metadata changes. The controller package executes that output.
 *
 * <p>A decision takes effect only once its znode is written, so the controller keeps it pending and
 * notifies no broker while the write is in flight. A topic enters the image, with all of its
 * partitions, when one of them gets its first leader.
 */
@NullMarked
package io.castellan.server.kafka.cluster;

import org.jspecify.annotations.NullMarked;
