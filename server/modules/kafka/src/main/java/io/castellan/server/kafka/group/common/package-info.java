/**
 * Building blocks shared by all group types.
 *
 * <p>A group with server-side assignment ({@link
 * io.castellan.server.kafka.group.common.ModernGroup}) keeps its state in {@link
 * io.castellan.server.kafka.group.common.GroupTable}s, whose rows are the records of the log. Each
 * request becomes a {@link io.castellan.server.kafka.group.common.GroupCoordinatorOperation}. The
 * {@link io.castellan.server.kafka.group.common.GroupStateWriteQueue} orders operations and log
 * writes, and {@link io.castellan.server.kafka.group.common.MemberTimeouts} tracks member timeouts.
 */
@NullMarked
package io.castellan.server.kafka.group.common;

import org.jspecify.annotations.NullMarked;
