/**
 * The client for requests to other brokers: from the controller, from followers, and from leaders
 * to the controller.
 *
 * <p>A {@link io.castellan.server.kafka.interbroker.InterBrokerClient} is one lazily opened
 * connection on one event loop. A component that needs its own request order uses its own client.
 * The caller chooses the API version, which normally follows from {@code
 * inter.broker.protocol.version}; a broker closes the connection on a version that it does not
 * support.
 *
 * <p>The client never retries. A request without a response may still have been executed, and only
 * the caller knows whether repeating it is safe.
 */
@NullMarked
package io.castellan.server.kafka.interbroker;

import org.jspecify.annotations.NullMarked;
