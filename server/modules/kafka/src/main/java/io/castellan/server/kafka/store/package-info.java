/**
 * The interfaces through which a broker changes the cluster's metadata, one for each kind of
 * metadata. It reads the result from the {@link io.castellan.server.kafka.metadata.ClusterImage}.
 * {@code kafka.zk} implements them on ZooKeeper.
 *
 * <p>Requests are validated before they get here, in {@code kafka.admin} and the handlers, so that
 * every store applies the same rules.
 */
@NullMarked
package io.castellan.server.kafka.store;

import org.jspecify.annotations.NullMarked;
