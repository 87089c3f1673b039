/**
 * The broker's network layer: listeners, connections, and the registry that maps each API to its
 * handler.
 *
 * <p>The handlers import this package. The broker is assembled in {@code kafka.broker}, which
 * avoids a dependency cycle.
 *
 * <p>Unlike Apache Kafka, a connection does not wait for one response before it dispatches the next
 * request. Requests that must stay in order run on the same lane, the response queue puts the
 * responses in request order, and {@code KafkaConnection.MAX_OUTSTANDING} bounds the requests that
 * a connection holds in memory. A response is encoded by the thread that completes it, which keeps
 * that work off the event loop, the busiest thread.
 *
 * <p>Connections beyond {@code max.connections} wait in the accept backlog, as in Apache Kafka, and
 * a warning is logged.
 */
@NullMarked
package io.castellan.server.kafka.network;

import org.jspecify.annotations.NullMarked;
