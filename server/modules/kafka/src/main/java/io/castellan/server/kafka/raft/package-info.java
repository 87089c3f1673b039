/**
 * The replicated log of a KRaft cluster: its files, its connections and the {@link
 * io.castellan.server.kafka.raft.RaftClient} that the controller and the broker use. The decisions
 * are made in {@code core}. Records are opaque values here.
 */
@NullMarked
package io.castellan.server.kafka.raft;

import org.jspecify.annotations.NullMarked;
