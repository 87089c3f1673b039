/**
 * Shovels, which consume from a queue on one server and publish to another. Each has a thread, and
 * is a client of both sides, also of this node, so the ordinary permissions, alarms and limits
 * apply to it.
 *
 * <p>RabbitMQ's shovel returns its messages to the source after every failure. A quorum queue drops
 * a message that has been returned 20 times, so here a shovel keeps what its destination refuses,
 * and offers it again while messages for other queues pass. It consumes only once the destination
 * has accepted its login.
 *
 * <p>A dynamic shovel is a runtime parameter. The node that runs it is recorded in the definitions
 * too ({@link io.castellan.server.amqp.shovel.ShovelClaims}). If two nodes run one for a moment,
 * they are two consumers of its queue.
 */
@NullMarked
package io.castellan.server.amqp.shovel;

import org.jspecify.annotations.NullMarked;
