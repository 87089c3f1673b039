/**
 * Reads and writes the cluster state in ZooKeeper, on the controller lane. The znode formats are in
 * {@code kafka.zk.data}.
 *
 * <p>An operation that fails with a connection loss is retried. The first attempt may have
 * succeeded, so a retry that gets NodeExists or BadVersion checks whether the znode holds its own
 * write. An operation that fails with session expiry is dropped. After an expiry, the broker
 * repeats its registration, the controller election and the loading of cluster state anyway.
 */
@NullMarked
package io.castellan.server.kafka.zk.store;

import org.jspecify.annotations.NullMarked;
