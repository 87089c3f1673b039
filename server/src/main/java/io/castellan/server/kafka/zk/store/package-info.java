/**
 * Reads and writes the cluster state in ZooKeeper, on the controller lane. The znode formats are in
 * {@code kafka.zk.data}.
 *
 * <p>An operation that fails with a connection loss is retried. This is safe because a create that
 * finds the znode, or a conditional write that finds a newer version, checks who wrote it and
 * continues from there. An operation that fails with session expiry is dropped, because expiry
 * restarts registration, election and the loading of cluster state.
 */
@NullMarked
package io.castellan.server.kafka.zk.store;

import org.jspecify.annotations.NullMarked;
