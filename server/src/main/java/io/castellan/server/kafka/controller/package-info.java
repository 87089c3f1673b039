/**
 * A broker's cluster membership, run on the controller lane: its ZooKeeper session and
 * registration, the controller election, and the I/O of an elected controller.
 *
 * <p>{@link io.castellan.server.kafka.controller.BrokerLifecycle} is the entry point. It starts the
 * membership, publishes the {@link io.castellan.server.kafka.cluster.ClusterImage} that event loops
 * read, and passes admin requests to {@link io.castellan.server.kafka.controller.ZkTopicAdmin}.
 * Decisions are made in {@code kafka.cluster}; this package only does the reads and writes around
 * them.
 *
 * <p>A ZooKeeper operation that fails with a connection loss is retried. This is safe because a
 * create that finds the znode, or a conditional write that finds a newer version, checks who wrote
 * it and continues from there. An operation that fails with session expiry is dropped, because
 * expiry restarts registration, election and the loading of cluster state.
 *
 * <p>Controller writes are fenced: each is a multi that starts with a version check of {@code
 * /controller_epoch}. If the check fails, another broker has been elected and this one resigns.
 */
@NullMarked
package io.castellan.server.kafka.controller;

import org.jspecify.annotations.NullMarked;
