/**
 * A broker's view of the cluster. It serves metadata from an immutable {@link
 * io.castellan.server.kafka.metadata.ClusterImage}, which a {@link
 * io.castellan.server.kafka.metadata.ClusterMetadataDelta} advances. Nothing here reads a clock,
 * file or socket.
 *
 * <p>A topic enters the image, with all of its partitions, when one of them gets its first leader.
 */
@NullMarked
package io.castellan.server.kafka.metadata;

import org.jspecify.annotations.NullMarked;
