package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.request.ZkResponseBody;
import io.castellan.server.zk.request.ZkWriteRequestHandler;
import io.castellan.server.zk.tree.ZnodeChange;
import io.castellan.server.zk.txn.PreparedZkTxn;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.message.CreateTtl;

/**
 * Handles createTTL (21), which creates a znode with a time to live and returns its path and stat.
 */
final class CreateTtlZnodeHandler implements ZkWriteRequestHandler<CreateTtl.Request> {
  @Override
  public CreateTtl.Request decode(JuteReader reader) {
    return CreateTtl.Request.read(reader);
  }

  @Override
  public String shortName() {
    return "CREA";
  }

  @Override
  public ZkResponseBody buildResponse(CreateTtl.Request request, PreparedZkTxn prepared) {
    ZnodeChange created = prepared.singleChange();
    return writer -> {
      writer.writeString(created.path());
      created.node().writeStat(writer);
    };
  }
}
