package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.request.ResponseBody;
import io.castellan.server.zk.request.WriteHandler;
import io.castellan.server.zk.txn.PlannedTxn;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.message.Create;

/** Handles create (1), which creates a znode and returns its path. */
final class CreateHandler implements WriteHandler<Create.Request> {
  @Override
  public Create.Request decode(JuteReader reader) {
    return Create.Request.read(reader);
  }

  @Override
  public String shortName() {
    return "CREA";
  }

  @Override
  public ResponseBody buildResponse(Create.Request request, PlannedTxn planned) {
    String path = WriteHandlers.singleChange(planned).path();
    return writer -> writer.writeString(path);
  }
}
