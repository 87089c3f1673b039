package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.request.ZkResponseBody;
import io.castellan.server.zk.request.ZkWriteRequestHandler;
import io.castellan.server.zk.txn.PreparedZkTxn;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.message.SetData;

/** Handles setData (5), which replaces a znode's data and returns its stat. */
final class SetDataHandler implements ZkWriteRequestHandler<SetData.Request> {
  @Override
  public SetData.Request decode(JuteReader reader) {
    return SetData.Request.read(reader);
  }

  @Override
  public String shortName() {
    return "SETD";
  }

  @Override
  public ZkResponseBody buildResponse(SetData.Request request, PreparedZkTxn prepared) {
    return prepared.singleChange().node()::writeStat;
  }
}
