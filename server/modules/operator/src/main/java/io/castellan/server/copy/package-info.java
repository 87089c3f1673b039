/**
 * The copier behind mirror, backup and restore, and a cluster as its source or its sink.
 *
 * <p>A copy holds what {@code read_committed} sees, at the same offsets. Copying transactions as
 * they are would bring along producer ids that the target also hands out, and open transactions
 * that no coordinator there could end.
 *
 * <p>The sink's end offset is the only record of progress, and each write names the end that it
 * expects. So a copier can be killed or run twice.
 */
@NullMarked
package io.castellan.server.copy;

import org.jspecify.annotations.NullMarked;
