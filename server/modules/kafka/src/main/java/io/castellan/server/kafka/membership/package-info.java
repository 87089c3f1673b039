/**
 * A broker's membership in its cluster, whichever store holds the metadata: its {@link
 * io.castellan.server.kafka.membership.BrokerLifecycle}, the {@link
 * io.castellan.server.kafka.membership.MetadataCache} that the store fills, and its {@link
 * io.castellan.server.kafka.membership.ControllerClient}. This work runs on the controller lane.
 */
@NullMarked
package io.castellan.server.kafka.membership;

import org.jspecify.annotations.NullMarked;
