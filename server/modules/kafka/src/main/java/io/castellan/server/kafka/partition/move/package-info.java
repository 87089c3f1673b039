/** Moves replicas between the log directories of one broker (KIP-113). */
@NullMarked
package io.castellan.server.kafka.partition.move;

import org.jspecify.annotations.NullMarked;
