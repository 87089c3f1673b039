/**
 * The leader, follower and other roles of a ZooKeeper server, implemented as state machines (Zab
 * 1.0). Their inputs are requests, messages, acknowledgements and the current time. Their output is
 * an ordered list of {@link io.castellan.server.zk.zab.ZabAction}s.
 *
 * <p>This package has no clock, I/O or threads. The ensemble lane calls it and executes the
 * actions, strictly in order. An ACKEPOCH, an ACK or a vote is listed after the disk writes that it
 * reports, so it is sent only once they have completed. Tests can therefore simulate the whole
 * protocol, including a crash between any two actions.
 *
 * <p>A learner buffers the leader's history in memory until NEWLEADER. This ensures that the disk
 * never holds a new currentEpoch with only part of that epoch's history.
 *
 * <p>A server that leaves its role applies the transactions that are logged but not committed,
 * because its election vote is based on its log.
 *
 * <p>Standalone mode is a separate role. As in Apache ZooKeeper, a standalone server continues in
 * the epoch of its last logged transaction.
 */
@NullMarked
package io.castellan.server.zk.zab;

import org.jspecify.annotations.NullMarked;
