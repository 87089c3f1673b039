/**
 * Fast leader election, as used by every Apache ZooKeeper release since 3.4.
 *
 * <p>This is a pure state machine: messages and the time go in, and messages and a result come out.
 * Each server sends its vote to all voters and adopts any vote that beats its own. It finishes when
 * a quorum agrees and no better vote has arrived for a while. A server that is not LOOKING responds
 * to LOOKING servers with its result, so that a late server joins the existing leader.
 *
 * <p><b>Guarantees.</b> The elected server's log is at least as recent as those of the quorum that
 * voted for it, because no server votes for a log older than its own. Two servers can be elected at
 * once when messages are slow; Zab's discovery phase ensures that only one of them leads.
 *
 * <p>Within a round, a received vote stays valid until its sender replaces it, because a server
 * announces every change of its vote. A server at zxid -1 has lost its data, so it does not count
 * votes and its own vote is not counted. Votes of servers that are no longer LOOKING are compared
 * without the zxid, because a serving leader's zxid advances.
 *
 * <p>The election round is deliberately not persisted. A restarted server begins at round 1 and
 * adopts the other servers' round from the first message. Apache ZooKeeper does the same, so mixed
 * ensembles stay compatible.
 */
@NullMarked
package io.castellan.server.zk.zab.election;

import org.jspecify.annotations.NullMarked;
