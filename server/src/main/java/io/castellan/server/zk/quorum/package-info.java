/**
 * This server as a quorum peer: its elections, its leader and learner connections, and what happens
 * to its clients and files when its role changes.
 *
 * <p>{@link io.castellan.server.zk.quorum.QuorumPeer} drives the Zab and election state machines.
 * It feeds them messages and the time and executes the actions that they return, using the txnlog
 * and snapshot lanes for disk I/O.
 *
 * <p>Surprising decision: every member keeps its quorum port open, whether or not it leads, and
 * holds a learner's first packet until its own election ends. A learner often learns the result
 * just before the leader does. Apache ZooKeeper opens the port only on becoming leader, so such a
 * learner is refused and has to wait before it retries.
 */
@NullMarked
package io.castellan.server.zk.quorum;

import org.jspecify.annotations.NullMarked;
