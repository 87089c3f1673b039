/**
 * The client side of the Kafka protocol, which brokers, the console and the tools share.
 *
 * <p>A {@link io.castellan.server.kafkaclient.BrokerClient} is one lazily opened connection on one
 * event loop. A component that needs its own request order uses its own client. The caller chooses
 * the API version; a broker closes the connection on a version that it does not support. A {@link
 * io.castellan.server.kafkaclient.BlockingKafkaClient} negotiates the version and waits for the
 * response.
 *
 * <p>The client never retries. A request without a response may still have been executed, and only
 * the caller knows whether repeating it is safe.
 */
@NullMarked
package io.castellan.server.kafkaclient;

import org.jspecify.annotations.NullMarked;
