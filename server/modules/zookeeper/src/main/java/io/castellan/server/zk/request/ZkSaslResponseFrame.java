package io.castellan.server.zk.request;

import io.castellan.zk.protocol.jute.JuteWriter;
import io.castellan.zk.protocol.message.Sasl;

/**
 * The response to sasl (102). Unlike other responses it has a body even on error, and its zxid is
 * always 0.
 */
record ZkSaslResponseFrame(int xid, SaslStepResult step) implements ZkOutgoingFrame {
  @Override
  public void write(JuteWriter writer) {
    writer.writeInt(xid);
    writer.writeLong(0);
    writer.writeInt(step.error().code());
    new Sasl.Response(step.token()).write(writer);
  }
}
