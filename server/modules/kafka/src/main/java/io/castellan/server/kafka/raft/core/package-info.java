/**
 * Apache Kafka's variant of Raft as a state machine: followers fetch from the leader (KIP-595),
 * fall back on snapshots (KIP-630), ask for pre-votes (KIP-996) and change the voters one at a time
 * (KIP-853). It has no I/O, thread or clock of its own, so tests simulate it from a seed.
 *
 * <p>Section numbers refer to the extended version of the Raft paper, "In Search of an
 * Understandable Consensus Algorithm". Its term is the epoch here, and its commit index is the high
 * watermark, which is the offset after the last committed record.
 *
 * <p>Safety rests on five rules. A voter votes once in an epoch, and only for a log that is at
 * least as up to date as its own ({@code RaftElector}). The epoch and vote are on disk before a
 * message depends on them, and a controller fsyncs its log before it fetches ({@code RaftNode}). A
 * leader counts only replicas whose logs match its own, and commits only through a record of its
 * own epoch ({@code RaftLeader}). A follower stops rather than truncate what it knows to be
 * committed ({@code RaftFetcher}). The voters change by one at a time ({@code VoterChanges}). All
 * five assume that a disk keeps what was fsynced; {@code RejoinGuard} covers a controller that
 * finds that its disk did not.
 *
 * <p>In the server, every mutable object of this package is owned by the quorum lane.
 */
@NullMarked
package io.castellan.server.kafka.raft.core;

import org.jspecify.annotations.NullMarked;
