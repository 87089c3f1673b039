/** The Produce handler, and the transaction checks that precede an append. */
@NullMarked
package io.castellan.server.kafka.handler.produce;

import org.jspecify.annotations.NullMarked;
