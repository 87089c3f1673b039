/**
 * The roles of a server in its ensemble, as state machines (Zab 1.0). Requests, messages,
 * acknowledgements and the time go in, and an ordered list of {@link
 * io.castellan.server.zk.zab.ZabAction}s comes out.
 *
 * <p>This package has no clock, I/O or threads: the ensemble lane drives it and executes the
 * actions. The order of the actions is the protocol. An ACKEPOCH, an ACK or a vote follows the disk
 * writes that make it true, and the executor never lets an action overtake one that waits for the
 * disk. The whole protocol therefore runs in simulation, including crashes between any two actions.
 *
 * <p>Surprising decisions: a learner buffers the leader's history in memory until NEWLEADER,
 * because a partial history must never be on disk beside a currentEpoch that claims all of it. A
 * server that leaves its role applies transactions that are logged but not committed, because its
 * vote is based on its log. Standalone mode is a separate role, because it continues in the epoch
 * of its last logged transaction, as Apache ZooKeeper does.
 */
@NullMarked
package io.castellan.server.zk.zab;

import org.jspecify.annotations.NullMarked;
