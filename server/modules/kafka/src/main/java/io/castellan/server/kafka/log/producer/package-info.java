/**
 * The producer state of a log: sequence numbers for idempotence, open transactions, and the
 * snapshot files that store them.
 */
@NullMarked
package io.castellan.server.kafka.log.producer;

import org.jspecify.annotations.NullMarked;
