package io.castellan.server.zk.request;

import io.castellan.zk.protocol.jute.JuteWriter;
import io.castellan.zk.protocol.message.Connect;

/** The response to a connect request. */
record ConnectFrame(Connect.Response response) implements Outgoing {
  @Override
  public void write(JuteWriter writer) {
    response.write(writer);
  }
}
