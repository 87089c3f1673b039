/** The ports for clients, and the layers below their protocols: PROXY, TLS and WebSocket. */
@NullMarked
package io.castellan.server.amqp.listener;

import org.jspecify.annotations.NullMarked;
