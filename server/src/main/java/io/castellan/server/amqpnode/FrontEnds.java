package io.castellan.server.amqpnode;

import io.castellan.server.amqp.broker.AmqpBroker;
import io.castellan.server.amqp.frontend.FrontEnd;

/** The protocols that plug-ins add to the AMQP server. */
public final class FrontEnds {
  private FrontEnds() {}

  /** See {@link FrontEnd.Factory}. */
  public static FrontEnd start(String plugin, AmqpBroker broker) {
    throw new IllegalArgumentException(plugin + " has no front end");
  }
}
