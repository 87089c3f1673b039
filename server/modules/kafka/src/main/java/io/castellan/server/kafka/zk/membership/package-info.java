/**
 * Keeps a broker in a cluster whose metadata is in ZooKeeper. Each broker holds a ZooKeeper
 * session, registers itself, watches dynamic configs, takes part in controller elections and sends
 * requests to the controller. This work runs on the controller lane.
 *
 * <p>{@link io.castellan.server.kafka.zk.membership.ZkBrokerLifecycle#connector} is the entry point
 * to everything below {@code kafka.zk}.
 */
@NullMarked
package io.castellan.server.kafka.zk.membership;

import org.jspecify.annotations.NullMarked;
