/**
 * Building blocks shared by all group types.
 *
 * <p>A group with server-side assignment ({@link
 * io.castellan.server.kafka.group.common.ModernGroup}) keeps its state in {@link
 * io.castellan.server.kafka.group.common.GroupTable}s, whose rows are the records of the log. Each
 * request becomes a {@link io.castellan.server.kafka.group.common.GroupCoordinatorOperation}. The
 * {@link io.castellan.server.kafka.group.common.GroupStateWriteQueue} orders operations and log
 * writes, and {@link io.castellan.server.kafka.group.common.MemberTimeouts} tracks member timeouts.
 *
 * <p>Members, epochs and assignments are the same for the three types. Reconciliation is not: a
 * share group revokes nothing, and a streams task can change its role without being revoked. Each
 * type therefore chooses its own next {@link
 * io.castellan.server.kafka.group.common.MemberAssignment}.
 */
@NullMarked
package io.castellan.server.kafka.group.common;

import org.jspecify.annotations.NullMarked;
