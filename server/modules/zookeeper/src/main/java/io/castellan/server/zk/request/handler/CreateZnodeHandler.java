package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.request.ZkResponseBody;
import io.castellan.server.zk.request.ZkWriteRequestHandler;
import io.castellan.server.zk.txn.PreparedZkTxn;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.message.Create;

/** Handles create (1), which creates a znode and returns its path. */
final class CreateZnodeHandler implements ZkWriteRequestHandler<Create.Request> {
  @Override
  public Create.Request decode(JuteReader reader) {
    return Create.Request.read(reader);
  }

  @Override
  public String shortName() {
    return "CREA";
  }

  @Override
  public ZkResponseBody buildResponse(Create.Request request, PreparedZkTxn prepared) {
    String path = prepared.singleChange().path();
    return writer -> writer.writeString(path);
  }
}
