package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.request.ResponseBody;
import io.castellan.server.zk.request.WriteHandler;
import io.castellan.server.zk.tree.Znode;
import io.castellan.server.zk.txn.PlannedTxn;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.message.Reconfig;

/**
 * Handles reconfig (16), which changes the ensemble's membership and returns the new configuration.
 * On a standalone server, {@code TxnPlanner} rejects the request with the appropriate error.
 */
final class ReconfigHandler implements WriteHandler<Reconfig.Request> {
  @Override
  public Reconfig.Request decode(JuteReader reader) {
    return Reconfig.Request.read(reader);
  }

  @Override
  public String shortName() {
    return "RECO";
  }

  @Override
  public ResponseBody buildResponse(Reconfig.Request request, PlannedTxn planned) {
    Znode node = WriteHandlers.singleChange(planned).node();
    return writer -> {
      writer.writeBuffer(node.data());
      node.writeStat(writer);
    };
  }
}
