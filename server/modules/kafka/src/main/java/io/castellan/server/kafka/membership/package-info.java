/**
 * Keeps a broker in its cluster. Each broker holds a ZooKeeper session, registers itself, watches
 * dynamic configs, takes part in controller elections and sends requests to the controller. This
 * work runs on the controller lane.
 *
 * <p>{@link io.castellan.server.kafka.membership.BrokerLifecycle} is the entry point. It creates
 * the {@link io.castellan.server.kafka.membership.MetadataCache}, {@link
 * io.castellan.server.kafka.membership.ZkStores} and {@link
 * io.castellan.server.kafka.membership.ControllerClient} that request handlers use.
 */
@NullMarked
package io.castellan.server.kafka.membership;

import org.jspecify.annotations.NullMarked;
