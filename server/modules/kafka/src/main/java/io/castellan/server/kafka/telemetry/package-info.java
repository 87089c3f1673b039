/**
 * Client telemetry (KIP-714): the subscriptions that tell clients which metrics to push, and the
 * pushed values, which the broker's metrics endpoint exports.
 *
 * <p>Everything that a client sends is bounded before it is stored: the size of a push before and
 * after decompression, the series per client, and the series of all clients together.
 */
@NullMarked
package io.castellan.server.kafka.telemetry;

import org.jspecify.annotations.NullMarked;
