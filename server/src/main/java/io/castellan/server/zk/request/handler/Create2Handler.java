package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.request.ResponseBody;
import io.castellan.server.zk.request.WriteHandler;
import io.castellan.server.zk.tree.ZnodeChange;
import io.castellan.server.zk.txn.PlannedTxn;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.message.Create;

/**
 * Handles create2 (15) and createContainer (19), which create a znode and return its path and stat.
 */
final class Create2Handler implements WriteHandler<Create.Request> {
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
    ZnodeChange created = WriteHandlers.singleChange(planned);
    return writer -> {
      writer.writeString(created.path());
      created.node().writeStat(writer);
    };
  }
}
