/**
 * Building blocks shared by all group types.
 *
 * <p>A group with server-side assignment ({@link io.castellan.server.kafka.group.base.ModernGroup})
 * keeps its state in {@link io.castellan.server.kafka.group.base.GroupRecordTable}s, whose rows are
 * the records of the log. Each request becomes a {@link
 * io.castellan.server.kafka.group.base.GroupOperation}. The {@link
 * io.castellan.server.kafka.group.base.GroupWriteQueue} orders operations and log writes, and
 * {@link io.castellan.server.kafka.group.base.MemberDeadlines} tracks member timeouts.
 */
@NullMarked
package io.castellan.server.kafka.group.base;

import org.jspecify.annotations.NullMarked;
