/**
 * Runs this server as a quorum peer: leader election, leader and learner connections, and role
 * changes, including their effect on clients and files.
 *
 * <p>{@link io.castellan.server.zk.quorum.QuorumPeer} drives the Zab and election state machines.
 * It passes them messages and the current time, and executes the actions that they return. Disk I/O
 * runs on the txnlog and snapshot lanes.
 *
 * <p>Every member keeps its quorum port open, even when it is not the leader. A learner often
 * learns the election result just before the new leader does, and connects early. The member then
 * buffers the learner's first packet until it knows the result too. Apache ZooKeeper opens the port
 * only on becoming leader, so an early learner is refused and has to wait before it retries.
 */
@NullMarked
package io.castellan.server.zk.quorum;

import org.jspecify.annotations.NullMarked;
