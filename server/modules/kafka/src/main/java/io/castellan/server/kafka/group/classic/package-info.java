/**
 * Groups that use the classic rebalance protocol with client-side assignment: JoinGroup, SyncGroup,
 * Heartbeat and LeaveGroup.
 *
 * <p>A member whose JoinGroup or SyncGroup is waiting for other members never expires, because it
 * cannot send heartbeats until the coordinator responds. The exception is a new member's first
 * join, which expires after five minutes, in case a client too old to support {@code
 * MEMBER_ID_REQUIRED} has disconnected (KAFKA-7610).
 *
 * <p>References: KIP-62 (rebalance timeout), KIP-134 (initial rebalance delay), KIP-345 (static
 * members), KIP-394 (member id required), KIP-559 (protocol type and name), KIP-800 (join and leave
 * reasons), KIP-814 (skip assignment).
 */
@NullMarked
package io.castellan.server.kafka.group.classic;

import org.jspecify.annotations.NullMarked;
