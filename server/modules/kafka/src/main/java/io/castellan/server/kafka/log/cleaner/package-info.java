/**
 * Compaction of one log: builds the offset map and rewrites segments without superseded records.
 * {@code kafka.partition.cleaner} decides which log to compact and when.
 */
@NullMarked
package io.castellan.server.kafka.log.cleaner;

import org.jspecify.annotations.NullMarked;
