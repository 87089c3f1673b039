package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.request.ResponseBody;
import io.castellan.server.zk.request.WriteHandler;
import io.castellan.server.zk.txn.PlannedTxn;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.message.Delete;

/** Handles delete (2), which deletes a znode that has no children. */
final class DeleteHandler implements WriteHandler<Delete.Request> {
  @Override
  public Delete.Request decode(JuteReader reader) {
    return Delete.Request.read(reader);
  }

  @Override
  public String shortName() {
    return "DELE";
  }

  @Override
  public ResponseBody buildResponse(Delete.Request request, PlannedTxn planned) {
    return ResponseBody.EMPTY;
  }
}
