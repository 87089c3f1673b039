package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.request.ResponseBody;
import io.castellan.server.zk.request.WriteHandler;
import io.castellan.server.zk.tree.ZnodeChange;
import io.castellan.server.zk.txn.PlannedTxn;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.message.CreateTtl;

/**
 * Handles createTTL (21), which creates a znode with a time to live and returns its path and stat.
 */
final class CreateTtlHandler implements WriteHandler<CreateTtl.Request> {
  @Override
  public CreateTtl.Request decode(JuteReader reader) {
    return CreateTtl.Request.read(reader);
  }

  @Override
  public String shortName() {
    return "CREA";
  }

  @Override
  public ResponseBody buildResponse(CreateTtl.Request request, PlannedTxn planned) {
    ZnodeChange created = WriteHandlers.singleChange(planned);
    return writer -> {
      writer.writeString(created.path());
      created.node().writeStat(writer);
    };
  }
}
