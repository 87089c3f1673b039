/**
 * Assembles the broker from its components. This is the only Kafka package that depends on all the
 * others.
 *
 * <p>It is separate from the network layer to avoid a package cycle: the handlers import the
 * network layer, and this package imports the handlers.
 */
@NullMarked
package io.castellan.server.kafka.broker;

import org.jspecify.annotations.NullMarked;
