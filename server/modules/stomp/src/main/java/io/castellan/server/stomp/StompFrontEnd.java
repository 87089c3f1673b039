package io.castellan.server.stomp;

import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.config.StompConfig;
import io.castellan.server.amqp.frontend.ClientProtocol;
import io.castellan.server.amqp.frontend.ClientSocket;
import io.castellan.server.amqp.frontend.FrontEnd;

/** STOMP 1.0 to 1.2 on a node. Its connections share nothing but the settings. */
public final class StompFrontEnd implements FrontEnd {
  private final StompConfig config;

  public StompFrontEnd(AmqpBroker broker) {
    config = broker.config().pluginKeys().stomp();
  }

  @Override
  public ClientProtocol accept(ClientSocket client) {
    return StompConnection.accept(client, config);
  }
}
