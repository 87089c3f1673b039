/** MQTT on the queues of the AMQP server. */
@NullMarked
package io.castellan.server.mqtt;

import org.jspecify.annotations.NullMarked;
