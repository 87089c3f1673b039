package io.castellan.server.zk.request;

import io.castellan.zk.protocol.jute.JuteWriter;

/**
 * The response to a request: a reply header and a body.
 *
 * @param xid the request's xid
 * @param zxid the last zxid that this server has applied
 */
record ZkResponseFrame(int xid, long zxid, ZkResponseBody body) implements ZkOutgoingFrame {
  @Override
  public void write(JuteWriter writer) {
    writer.writeInt(xid);
    writer.writeLong(zxid);
    writer.writeInt(body.error().code());
    body.write(writer);
  }
}
