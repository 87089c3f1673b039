/** STOMP on the queues of the AMQP server. */
@NullMarked
package io.castellan.server.stomp;

import org.jspecify.annotations.NullMarked;
