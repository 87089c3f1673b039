package io.castellan.server.zk.request.handler;

import io.castellan.server.zk.request.ResponseBody;
import io.castellan.server.zk.request.WriteHandler;
import io.castellan.server.zk.txn.PlannedTxn;
import io.castellan.zk.protocol.jute.JuteReader;
import io.castellan.zk.protocol.message.SetAcl;

/** Handles setACL (7), which replaces a znode's ACL and returns its stat. */
final class SetAclHandler implements WriteHandler<SetAcl.Request> {
  @Override
  public SetAcl.Request decode(JuteReader reader) {
    return SetAcl.Request.read(reader);
  }

  @Override
  public String shortName() {
    return "SETA";
  }

  @Override
  public ResponseBody buildResponse(SetAcl.Request request, PlannedTxn planned) {
    return WriteHandlers.singleChange(planned).node()::writeStat;
  }
}
