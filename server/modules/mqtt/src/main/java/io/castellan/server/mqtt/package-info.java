/**
 * MQTT 3.1, 3.1.1 and 5 on the queues of the AMQP server. As in RabbitMQ, a publish goes to a topic
 * exchange, and a subscription is a binding of one of its client's two queues. A connection and all
 * its objects belong to one event loop.
 *
 * <p>Sessions, retained messages and the state of QoS 2 are client state in the definitions, which
 * every node has in memory. A connection owns its session by a token in the session's record, and
 * each of its writes is fenced by that token.
 *
 * <p>References such as MQTT-3.1.2-4 name the statements of the MQTT 5 standard.
 */
@NullMarked
package io.castellan.server.mqtt;

import org.jspecify.annotations.NullMarked;
