/**
 * The client side of the Kafka protocol, which brokers, the console and the tools share.
 *
 * <p>A {@link io.castellan.server.kafkaclient.BrokerClient} is one lazily opened connection on one
 * event loop. A component that needs its own request order uses its own client. It negotiates the
 * version of each {@code KafkaCall}; only callers that are bound to the inter-broker protocol
 * version choose their own. {@link io.castellan.server.kafkaclient.TopicCalls} has the calls that
 * read and write topics, and {@link io.castellan.server.kafkaclient.ClusterClient} finds the
 * brokers.
 *
 * <p>The subpackage {@code admin} has the admin API. This package never retries. A request without
 * a response may still have been executed, and only the caller knows whether repeating it is safe.
 */
@NullMarked
package io.castellan.server.kafkaclient;

import org.jspecify.annotations.NullMarked;
