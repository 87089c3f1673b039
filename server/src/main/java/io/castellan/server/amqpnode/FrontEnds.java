package io.castellan.server.amqpnode;

import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.config.Plugins;
import io.castellan.server.amqp.frontend.FrontEnd;
import io.castellan.server.mqtt.MqttFrontEnd;
import io.castellan.server.stomp.StompFrontEnd;

/** The protocols that plug-ins add to the AMQP server. */
public final class FrontEnds {
  private FrontEnds() {}

  /** See {@link FrontEnd.Factory}. */
  public static FrontEnd start(String plugin, AmqpBroker broker) {
    if (plugin.equals(Plugins.STOMP)) {
      return new StompFrontEnd(broker);
    }
    if (plugin.equals(Plugins.MQTT)) {
      return new MqttFrontEnd(broker);
    }
    throw new IllegalArgumentException(plugin + " has no front end");
  }
}
