package io.castellan.server.zk.request;

import io.castellan.zk.protocol.jute.JuteWriter;
import io.castellan.zk.protocol.message.Connect;

/** The response to a connect request. */
record ZkConnectResponseFrame(Connect.Response response) implements ZkOutgoingFrame {
  @Override
  public void write(JuteWriter writer) {
    response.write(writer);
  }
}
