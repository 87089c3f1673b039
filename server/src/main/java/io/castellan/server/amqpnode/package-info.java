/**
 * A node as RabbitMQ's operators know it: a process with a name, whose application can be stopped
 * and started, and which joins and leaves clusters.
 *
 * <p>{@code AmqpNode} serves the tools' commands on the cluster port. Under {@code rabbitmq-server}
 * its logs are those of a broker and a ZooKeeper server that share that port and bind none of their
 * own. Only {@code AmqpEnsemble} knows that the metadata is in ZooKeeper.
 *
 * <p>Every node votes, also while its application is stopped. A node that joins or is reset gets a
 * new id and an empty directory, so nothing of its past can be mistaken for a replica.
 */
@NullMarked
package io.castellan.server.amqpnode;

import org.jspecify.annotations.NullMarked;
