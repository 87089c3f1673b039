/**
 * The log cleaner: selects the dirtiest log and compacts it on a cleaner thread, within the
 * configured I/O limit.
 */
@NullMarked
package io.castellan.server.kafka.partition.cleaner;

import org.jspecify.annotations.NullMarked;
