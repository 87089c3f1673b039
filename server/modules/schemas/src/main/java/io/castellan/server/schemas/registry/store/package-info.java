/**
 * Keeps the registry's state in step with its topic, as a Kafka client of the partition's leader.
 *
 * <p>There is one writer at a time, and the leader chooses it: an append names the offset at which
 * the writer's state ends, and is refused if the log ends elsewhere. A decision therefore never
 * rests on stale state, whichever node made it and however long that node was paused. The loser
 * reads what it has missed and decides again.
 *
 * <p>That append is Castellan's extension, and needs a broker's authority. A standalone registry,
 * or one whose leader is Apache's, gets the same exclusion from {@code WriteSequence}. Once the
 * topic has such a batch, every writer continues the sequence, so the two kinds exclude each other.
 *
 * <p>An elected writer, as in Confluent's registry, was rejected. It needs forwarding between
 * nodes, and a writer that has lost its election unawares can still append. Transactions need
 * further ACLs and by default three brokers, and Confluent's registry reads aborted records. For
 * the same reason a loser's record cannot be left in the log for readers to skip.
 */
@NullMarked
package io.castellan.server.schemas.registry.store;

import org.jspecify.annotations.NullMarked;
