package io.castellan.server.amqp.frontend;

import io.castellan.server.amqp.broker.AmqpBroker;

/** A plug-in's protocol on a node. It lasts from its first use until the server stops. */
public interface FrontEnd {
  /** Starts front ends. Only a plug-in that is enabled loads its classes. */
  interface Factory {
    /** Starts that of {@code Plugins.MQTT} or {@code Plugins.STOMP}. It may block. */
    FrontEnd start(String plugin, AmqpBroker broker);
  }

  /**
   * Adds the handlers for a new client, on its event loop. They read a stream of bytes, and write
   * one buffer for each frame, also on a WebSocket.
   */
  ClientProtocol accept(ClientSocket client);
}
