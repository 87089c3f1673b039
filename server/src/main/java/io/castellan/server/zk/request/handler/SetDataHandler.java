package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.request.ResponseBody;
import io.castellan.server.zk.request.WriteHandler;
import io.castellan.server.zk.txn.PlannedTxn;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.message.SetData;

/** Handles setData (5), which replaces a znode's data and returns its stat. */
final class SetDataHandler implements WriteHandler<SetData.Request> {
  @Override
  public SetData.Request decode(JuteReader reader) {
    return SetData.Request.read(reader);
  }

  @Override
  public String shortName() {
    return "SETD";
  }

  @Override
  public ResponseBody buildResponse(SetData.Request request, PlannedTxn planned) {
    return WriteHandlers.singleChange(planned).node()::writeStat;
  }
}
