/**
 * Building blocks shared by all group types.
 *
 * <p>A group with server-side assignment ({@link io.castellan.server.kafka.group.base.ModernGroup})
 * keeps its state in {@link io.castellan.server.kafka.group.base.RecordTable}s, whose rows are the
 * records of the log. Each request becomes a {@link io.castellan.server.kafka.group.base.Turn}. The
 * {@link io.castellan.server.kafka.group.base.Journal} orders operations and log writes, and {@link
 * io.castellan.server.kafka.group.base.Deadlines} tracks member timeouts.
 */
@NullMarked
package io.castellan.server.kafka.group.base;

import org.jspecify.annotations.NullMarked;
