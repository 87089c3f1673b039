package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.request.ZkResponseBody;
import io.castellan.server.zk.request.ZkWriteRequestHandler;
import io.castellan.server.zk.tree.ZnodeChange;
import io.castellan.server.zk.txn.PreparedZkTxn;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.message.Create;

/**
 * Handles create2 (15) and createContainer (19), which create a znode and return its path and stat.
 */
final class CreateZnodeWithStatHandler implements ZkWriteRequestHandler<Create.Request> {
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
    ZnodeChange created = prepared.singleChange();
    return writer -> {
      writer.writeString(created.path());
      created.node().writeStat(writer);
    };
  }
}
