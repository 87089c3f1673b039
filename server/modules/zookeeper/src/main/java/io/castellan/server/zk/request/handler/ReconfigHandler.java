package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.request.ZkResponseBody;
import io.castellan.server.zk.request.ZkWriteRequestHandler;
import io.castellan.server.zk.tree.Znode;
import io.castellan.server.zk.txn.PreparedZkTxn;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.message.Reconfig;

/**
 * Handles reconfig (16), which changes the ensemble's membership and returns the new configuration.
 * On a standalone server, {@code ZkTxnPreparer} rejects the request with the appropriate error.
 */
final class ReconfigHandler implements ZkWriteRequestHandler<Reconfig.Request> {
  @Override
  public Reconfig.Request decode(JuteReader reader) {
    return Reconfig.Request.read(reader);
  }

  @Override
  public String shortName() {
    return "RECO";
  }

  @Override
  public ZkResponseBody buildResponse(Reconfig.Request request, PreparedZkTxn prepared) {
    Znode node = prepared.singleChange().node();
    return writer -> {
      writer.writeBuffer(node.data());
      node.writeStat(writer);
    };
  }
}
