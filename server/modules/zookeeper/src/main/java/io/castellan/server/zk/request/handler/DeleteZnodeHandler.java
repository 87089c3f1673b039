package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.request.ZkResponseBody;
import io.castellan.server.zk.request.ZkWriteRequestHandler;
import io.castellan.server.zk.txn.PreparedZkTxn;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.message.Delete;

/** Handles delete (2), which deletes a znode that has no children. */
final class DeleteZnodeHandler implements ZkWriteRequestHandler<Delete.Request> {
  @Override
  public Delete.Request decode(JuteReader reader) {
    return Delete.Request.read(reader);
  }

  @Override
  public String shortName() {
    return "DELE";
  }

  @Override
  public ZkResponseBody buildResponse(Delete.Request request, PreparedZkTxn prepared) {
    return ZkResponseBody.EMPTY;
  }
}
