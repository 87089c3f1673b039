/**
 * One log segment with its offset, time and aborted transaction indexes, and the code that scans,
 * verifies and repairs it.
 */
@NullMarked
package io.castellan.server.kafka.log.segment;

import org.jspecify.annotations.NullMarked;
