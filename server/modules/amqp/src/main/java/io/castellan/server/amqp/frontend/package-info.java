/**
 * What the connections of AMQP 0-9-1, MQTT and STOMP have in common: logins, the list of
 * connections, limits, back pressure, and the way of a publish to its queues. A connection and all
 * its objects belong to one event loop.
 *
 * <p>A protocol implements {@code ClientProtocol} on a {@code ClientSocket}. The broker refuses
 * with an {@code AmqpException} in any protocol, because its codes and texts are RabbitMQ's.
 */
@NullMarked
package io.castellan.server.amqp.frontend;

import org.jspecify.annotations.NullMarked;
