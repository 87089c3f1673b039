package io.castellan.server.zk.request;

import io.castellan.zk.protocol.jute.JuteWriter;
import io.castellan.zk.protocol.message.Connect;

/** The response to a connect request. */
record ConnectResponseFrame(Connect.Response response) implements OutgoingFrame {
  @Override
  public void write(JuteWriter writer) {
    response.write(writer);
  }
}
