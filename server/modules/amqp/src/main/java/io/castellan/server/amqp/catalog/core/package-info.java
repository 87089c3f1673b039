/**
 * The decisions about members, replicas and leaders, as pure state machines.
 *
 * <p>Kafka's controller knows which brokers are registered, but not whether their AMQP servers run
 * or reach each other. {@link ClusterPlanner} adds that, and asks the controller for the changes.
 * The controller keeps the last word: it elects only from the ISR, and drops a replica only when
 * the others are in sync, so a planner with an old view costs time and never messages.
 */
@NullMarked
package io.castellan.server.amqp.catalog.core;

import org.jspecify.annotations.NullMarked;
