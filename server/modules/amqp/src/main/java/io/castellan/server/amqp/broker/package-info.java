/**
 * What AMQP clients and the management API can do, apart from any protocol: declaring, publishing,
 * permissions and alarms. {@code AmqpBroker} holds what a node has once, and a {@code BrokerWorker}
 * what each event loop has.
 */
@NullMarked
package io.castellan.server.amqp.broker;

import org.jspecify.annotations.NullMarked;
