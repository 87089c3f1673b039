/**
 * Keeps the registry's state in step with its topic, as a Kafka client of the partition's leader.
 *
 * <p>There is one writer at a time, and the leader chooses it: an append names the offset at which
 * the writer's state ends, and is refused if the log ends elsewhere. A decision therefore never
 * rests on stale state, whichever node made it and however long that node was paused. The loser
 * reads what it has missed and decides again.
 *
 * <p>An elected writer, as in Confluent's registry, was rejected. It needs forwarding between
 * nodes, and a writer that has lost its election unawares can still append.
 */
@NullMarked
package io.castellan.server.schemas.registry.store;

import org.jspecify.annotations.NullMarked;
