/**
 * A broker's view of the cluster. Metadata is served from an immutable {@link
 * io.castellan.server.kafka.metadata.ClusterImage}. Applying a {@link
 * io.castellan.server.kafka.metadata.ClusterMetadataDelta} produces the next image. This package
 * uses no clock, file or socket.
 *
 * <p>A topic is added to the image, with all of its partitions, as soon as any of its partitions
 * has a leader. If the store had no room for their first states, it is added without leaders.
 */
@NullMarked
package io.castellan.server.kafka.metadata;

import org.jspecify.annotations.NullMarked;
